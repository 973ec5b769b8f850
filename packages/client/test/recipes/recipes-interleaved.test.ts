// @module-tag slow
import { expect, test } from 'vitest'
import type { Lock } from '../../src/lock/lock.ts'
import {
  leaderElection,
  readWriteLock,
  requestAll,
  runOnce,
  semaphore,
} from '../../src/recipes/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'
import { playSeeds, Room } from './interleavings.ts'

/** `pnpm test:extended sweep` plays enough for each planted mistake that the tests were tried with. */
const seeds = process.env['MODE'] === 'on-demand' ? 60 : 12

test('requestAll: nobody shares a name, and nobody waits in a cycle', async () => {
  await playSeeds(seeds, () => {
    const room = new Room<string[]>(
      (names, inside) => !inside.flat().some((name) => names.includes(name)),
    )
    return async ({ cluster, random, signal }) => {
      const names = [random.pick([...'abc']), random.pick([...'abcd']), random.pick([...'cd'])]
      const visit = ({ signal }: { signal: AbortSignal }) => room.visit(names, signal, random)
      await requestAll(cluster.lockspace('s'), names, visit, { signal })
    }
  })
})

test('semaphore: never more than the slots, and as many as that', async () => {
  let most = 0
  await playSeeds(seeds, () => {
    // The guests stay long enough for two more to get in.
    const room = new Room<object>((_, inside) => inside.length < 3, 40)
    return async ({ cluster, random, signal }) => {
      const exports = semaphore(cluster.lockspace('s'), 'exports', { slots: 3 })
      if (random.chance(1, 4)) {
        await using slot = await exports.tryAcquire()
        if (slot !== undefined) await room.visit({}, slot.signal, random)
      } else {
        await exports.request((slot) => room.visit({}, slot.signal, random), { signal })
      }
      most = Math.max(most, room.most)
    }
  })
  expect(most).toBe(3)
})

test('readWriteLock: a writer is alone, and readers are not', async () => {
  let most = 0
  await playSeeds(seeds, () => {
    const room = new Room<{ reads: boolean }>(({ reads }, inside) =>
      inside.every((other) => reads && other.reads),
    )
    return async ({ cluster, random, signal }) => {
      const lock = readWriteLock(cluster.lockspace('s'), 'catalogue')
      const reads = random.chance(3, 4)
      await lock[reads ? 'read' : 'write']((held) => room.visit({ reads }, held.signal, random), {
        signal,
      })
      most = Math.max(most, room.most)
    }
  })
  expect(most).toBeGreaterThan(3)
})

test('leaderElection: one leads, with a higher token each time, and is the one that others read', async () => {
  await playSeeds(seeds, () => {
    const room = new Room<bigint>((token, inside) => inside.length === 0 && token > last)
    let last = 0n
    return async ({ cluster, random, signal }) => {
      const election = leaderElection(cluster.lockspace('s'), 'scheduler')
      const before = last
      if (random.chance(1, 2)) {
        const leader = await election.leader({ signal })
        if (leader !== undefined) expect(leader.token).toBeGreaterThanOrEqual(before)
        return
      }
      const about = `task ${random.hex16()}`
      await election.lead(
        about,
        async (term) => {
          const visiting = room.visit(term.token, term.signal, random)
          last = term.token
          const leader = await election.leader()
          if (!term.signal.aborted) expect(leader).toEqual({ token: term.token, about })
          await visiting
        },
        { signal },
      )
    }
  })
})

test('runOnce: a job never runs twice at a time, and none ends well that has lost its lock', async () => {
  let lost = 0
  await playSeeds(seeds, () => {
    const room = new Room<object>((_, inside) => inside.length === 0)
    return async ({ cluster, random, signal }) => {
      const failure = new Error('the job failed')
      let hasEndedWell = false
      const job = async (lock: Lock): Promise<void> => {
        for (let step = 0; step < 5 && lock.held; step += 1)
          await room.visit({}, lock.signal, random)
        if (random.chance(1, 4)) throw failure
        hasEndedWell = lock.held
        if (!lock.held) lost += 1
      }
      const options = { atLeastMs: 0, takeOver: random.chance(1, 2), signal }
      try {
        const hasRun = await runOnce(cluster.lockspace('s'), 'nightly', job, options)
        expect(hasRun).toBe(hasEndedWell)
      } catch (error) {
        if (error !== failure) throw error
      }
    }
  })
  expect(lost).toBeGreaterThan(0)
})

test('web locks: exclusive ones are alone, shared ones are not, thieves win', async () => {
  await playSeeds(seeds, () => {
    const room = new Room<{ isShared: boolean }>(({ isShared }, inside) =>
      inside.every((other) => isShared && other.isShared),
    )
    return async ({ cluster, random, signal }) => {
      const options = random.pick([
        { signal },
        { mode: 'shared', signal },
        { steal: true },
        { ifAvailable: true },
      ] as const)
      const requesting = webLocks(cluster).request('jobs', options, async (lock) => {
        if (lock !== null)
          await room.visit({ isShared: lock.mode === 'shared' }, lock.signal, random)
      })
      await requesting.catch((error: unknown) => {
        if (!(error instanceof DOMException)) throw error
      })
    }
  })
})
