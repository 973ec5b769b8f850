import { setTimeout as delay } from 'node:timers/promises'
import type { Lockspace } from '@holdfast/client'
import { expect } from 'vitest'
import { holdfast } from './in-process.ts'

/** Each task holds its lock, and then requests that of the next one. Resolves when the cluster knows that. */
export async function deadlock(...tasks: readonly (readonly [Lockspace, string])[]) {
  const inside = await Promise.all(
    tasks.map(
      ([space, name]) =>
        new Promise<(next: string) => void>((entered) => {
          const body = async () =>
            await space.request(await new Promise<string>(entered), () => undefined)
          space.request(name, body).catch(() => undefined)
        }),
    ),
  )
  for (const [at, [space]] of tasks.entries()) {
    const [, next] = tasks[(at + 1) % tasks.length]
    inside[at](next)
    await delay(20)
    await space.whoHas(next)
  }
  const known = async () => (await holdfast('locks', '--json')).stdout.match(/taskHolds/g)?.length
  await expect.poll(known, { interval: 300 }).toBe(tasks.length)
}
