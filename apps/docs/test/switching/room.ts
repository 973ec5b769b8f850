/** What the tests of all four pages need: a real node, and ways to stand inside a lock. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster, Lockspace } from 'holdfast'
import { createNode } from 'holdfast/node'
import { expect, onTestFinished, vi } from 'vitest'
import type { Work } from '../../examples/switching/any-lock.ts'

/** Code that runs some work under a lock. */
export type Guard = (work: Work) => Promise<unknown>

export const nothing: Work = async () => undefined
export const untilAborted: Work = (signal) => delay(600_000, undefined, { signal })

/** A cluster of one node with two programs. It ends with the test. */
export async function openRoom(space = 'orders') {
  const node = await createNode({ name: 'n1', listen: { port: 0 }, quickStart: true })
  const [cluster, second] = [await node.connect({ name: 'first' }), await node.connect()]
  onTestFinished(async () => {
    await Promise.all([cluster.close(), second.close()])
    await node.close()
  })
  const others = second.lockspace(space)
  return {
    node,
    cluster,
    orders: cluster.lockspace(space),
    /** The same lockspace, in the second program. */
    others,
    isFree: (name = 'order/42') => isFree(others, name),
    /** Resolves when so many calls wait. */
    queued: (count: number) =>
      expect.poll(async () => (await locksOf(second, 'waiting')).length).toBe(count),
    /** Takes the first lock from its holder, as an operator would. */
    async revoke(): Promise<void> {
      const [{ session, lock }] = await locksOf(second, 'granted')
      await second.revoke(`n1/${session}#${lock}`)
    },
  }
}

async function isFree(space: Lockspace, name: string): Promise<boolean> {
  await using lock = await space.tryAcquire(name)
  return lock !== undefined
}

async function locksOf(cluster: Cluster, queue: string) {
  return (await Array.fromAsync(cluster.locks({}))).filter((lock) => lock.queue === queue)
}

/** Resolves when the work of `guard` has begun. That work lasts until `leave`. */
export async function enter(guard: Guard) {
  const [inside, end] = [Promise.withResolvers<AbortSignal>(), Promise.withResolvers<void>()]
  const done = guard((signal) => {
    inside.resolve(signal)
    return end.promise
  })
  done.catch(inside.reject)
  // A test that fails must not leave a transaction open for the next one.
  onTestFinished(() => end.resolve())
  const signal = await inside.promise
  return {
    signal,
    async leave(): Promise<void> {
      end.resolve()
      await done
    },
  }
}

/** Expects that the work of `second` begins only after that of `first`. A slow machine cannot make this fail. */
export async function expectTurns(first: Guard, second: Guard): Promise<void> {
  const holder = await enter(first)
  const work = vi.fn(nothing)
  const waiting = second(work)
  await delay(50)
  expect(work).not.toHaveBeenCalled()
  await holder.leave()
  await waiting
  expect(work).toHaveBeenCalledOnce()
}

/** The old and the new lock let each other in, and the code with both locks takes turns with either one. */
export async function expectBridge(old: Guard, both: Guard, next: Guard): Promise<void> {
  const together = [await enter(old), await enter(next)]
  for (const one of together) await one.leave()
  for (const neighbour of [old, next]) {
    await expectTurns(neighbour, both)
    await expectTurns(both, neighbour)
  }
}

/** Expects that the lock is busy during the work, and free after it, also after an error. */
export async function expectGuards(guard: Guard, isFree: () => Promise<boolean>): Promise<void> {
  const holder = await enter(guard)
  expect(await isFree()).toBe(false)
  await holder.leave()
  expect(await isFree()).toBe(true)
  await expect(guard(() => Promise.reject(new Error('declined')))).rejects.toThrow('declined')
  expect(await isFree()).toBe(true)
}

/** Expects that waiters are served in the order in which they came. `queued` resolves when so many wait. */
export async function expectOrder(
  guards: readonly Guard[],
  queued: (count: number) => Promise<unknown>,
): Promise<void> {
  const [first, ...rest] = guards
  const holder = await enter(first)
  const [served, waits] = [[], []]
  for (const [at, guard] of rest.entries()) {
    waits.push(guard(async () => served.push(at)))
    await queued(at + 1)
  }
  await holder.leave()
  await Promise.all(waits)
  expect(served).toEqual([...rest.keys()])
}
