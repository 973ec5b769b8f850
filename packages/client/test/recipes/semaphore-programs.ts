import { expect, onTestFinished } from 'vitest'
import { semaphore } from '../../src/recipes/index.ts'
import { createEngineNode } from '../support/engine-node.ts'
import { turn } from '../support/setting.ts'

export const times = <Item>(length: number, make: (at: number) => Item) =>
  Array.from({ length }, (_, at) => make(at))
export const OFTEN = { interval: 2 }

export async function programs(count: number, seed = 1) {
  const node = createEngineNode(seed)
  const clusters = await Promise.all(times(count, () => node.connect()))
  onTestFinished(async () => void (await Promise.all(clusters.map((one) => one.close()))))
  const space = (at: number) => clusters[at % count].lockspace('s')
  const of = (at: number, slots: number) => semaphore(space(at), 'x', { slots })
  const untilLocks = (locks: number) => expect.poll(() => node.lockCount, OFTEN).toBe(locks)
  return { node, space, of, untilLocks }
}

export async function turns(count: number): Promise<void> {
  for (let left = count; left > 0; left -= 1) await turn()
}
