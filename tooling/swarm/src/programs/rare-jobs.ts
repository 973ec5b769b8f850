/** Jobs for rarely used calls. The programs of a world share some of them, so that they contend. */
import {
  CallRefusedError,
  type Lock,
  type LockHandle,
  type LockMode,
  LockRefusedError,
  OrphanNotFoundError,
  SessionClosedError,
} from '@holdfast/client'
import { leaderElection, readWriteLock, runOnce } from '@holdfast/client/recipes'
import { type Lock as WebLock, webLocks } from '@holdfast/client/web-locks'
import type { Random } from '@holdfast/primitives/internal'
import { Violation } from '../checkers/checker.ts'
import { areCompatible } from '../checkers/lock-modes.ts'
import { watchOrder } from './callback-order.ts'
import {
  drawHoldMs,
  drawLimit,
  drawSignal,
  holding,
  inBody,
  inTime,
  type Job,
  MODES,
  take,
} from './jobs.ts'
import type { Entry, Held } from './program-checker.ts'
import { delay } from './virtual-system.ts'

const NAMES = ['a', 'b']

function drawRange(random: Random): { readonly start: number; readonly end: number } {
  const start = random.below(8)
  return { start, end: start + random.below(4) }
}

/** Keeps a lock until it blocks another one. A notice that never comes lets the job run for ever. */
export const cached: Job = async (context) => {
  const { cluster, checker, random } = context
  const name = random.pick(NAMES)
  const key = `cached/${name}`
  const entry = await take(context, cluster.lockspace('cached'), key, {
    mode: random.pick(['PR', 'EX']),
    useValue: true,
  })
  const { lock } = entry
  let givingWay: Promise<void> | undefined
  const giveWay = (): Promise<void> =>
    lock.mode === 'EX'
      ? checker.write(key, (value) => lock.convert('NL', { value }))
      : lock.convert('NL')
  const isWanted = async (): Promise<boolean> => {
    const filter = { resource: { space: 'cached', name } }
    for await (const { wanted } of cluster.locks({ filter })) {
      if (wanted !== undefined && !areCompatible(lock.mode, wanted)) return true
    }
    return false
  }
  await holding(context, entry, async () => {
    const convertInOrder = await watchOrder(lock, context.process.program)
    for (;;) {
      givingWay = undefined
      const stop = lock.onBlocking(() => {
        givingWay ??= giveWay()
        return givingWay
      })
      try {
        do await delay(100 + drawHoldMs(random))
        while (givingWay === undefined && lock.held && (await isWanted()))
      } finally {
        stop()
        await givingWay
      }
      if (givingWay === undefined || random.chance(1, 5)) return
      await convertInOrder(random.pick(['PR', 'EX']))
      checker.granted(entry)
      if (lock.mode === 'EX') checker.assertNewest(entry)
    }
  })
}

/** Makes calls on a handle without waiting for their answers. Each call must end. */
const pipelined: Job = async (context) => {
  const { cluster, checker, process, random } = context
  const [name, mode] = [random.pick(NAMES), random.pick(MODES)]
  const range = (): object => (random.chance(1, 2) ? { range: drawRange(random) } : {})
  const handle: LockHandle = cluster.lockspace('hasty').enqueue({
    name,
    mode,
    alone: random.chance(3, 4),
    ...range(),
    onCompletion({ of, outcome }) {
      checker.note(process.program, 'hears', { lock: handle.number, of, outcome })
      if (outcome !== 'granted' || !handle.held) return
      if (of === 'request') checker.enter(entry)
      else checker.granted(entry)
    },
  })
  const entry = { process, key: `hasty/${name}`, lock: handle }
  const calls = [handle.completion]
  do {
    if (random.chance(3, 4)) await delay(drawHoldMs(random))
    const isCancel = handle.mode === undefined || random.chance(1, 3)
    calls.push(isCancel ? handle.cancel() : handle.convert(random.pick(MODES), range()))
  } while (random.chance(2, 3))
  if (random.chance(1, 2)) await delay(drawHoldMs(random))
  checker.leave(entry)
  const { outcome, reason } = await handle.unlock()
  await Promise.all(calls)
  if (!handle.held) return
  throw new Violation('programs', `the unlock of ${entry.key} ended with ${outcome}: ${reason}`)
}

/** Takes ranges below a lock, some for an owner that several programs share. Unlocks the tree while some still wait. */
const tree: Job = async (context) => {
  const { cluster, checker, process, random } = context
  const owner = random.chance(1, 2) ? random.pick(['one team', 'another team']) : undefined
  const space = owner ? cluster.lockspace('tree').as(owner) : cluster.lockspace('tree')
  const parent = await space.acquire('file', { mode: 'CR' })
  const entries: Entry<Lock>[] = []
  const takeRange = async (): Promise<Lock> => {
    const options = { parent, mode: random.pick(MODES), range: drawRange(random) }
    const lock = await space.acquire('content', { ...drawLimit(random), ...options })
    const entry = { process, key: 'tree/file/content', lock, owner }
    checker.enter(entry)
    entries.push(entry)
    return lock
  }
  const asked = Promise.allSettled(Array.from({ length: 1 + random.below(3) }, takeRange))
  await delay(drawHoldMs(random) + drawHoldMs(random))
  // The checker tracks the child locks until their signals abort.
  const child = random.chance(1, 3) ? entries[0]?.lock : undefined
  await Promise.all([parent.unlock({ subtree: true }), child?.unlock()])
  for (const result of await asked) {
    if (result.status === 'rejected') {
      if (result.reason?.name !== 'LockUnlockedError') context.checkError(result.reason)
    } else if (result.value.held || !(result.value.signal.aborted || result.value === child)) {
      throw new Violation('programs', `${process.program} has a lock below an unlocked one`)
    }
  }
}

/** Takes over the persistent lock of a program that has gone, or purges it. */
export const orphanAdopter: Job = async (context) => {
  const { cluster, checker, process, random } = context
  const [space, name] = [cluster.lockspace('estate'), random.pick(NAMES)]
  if (random.chance(1, 10)) {
    await space.purge().catch((error: unknown) => {
      const isInDoubt = SessionClosedError.is(error) && error.isInDoubt
      if (!checker.isExempt('purge-interrupted', { isInDoubt, message: String(error) })) throw error
    })
  }
  const timeoutMs = 1 + random.below(3_000)
  const options = { persistent: true, useValue: true, timeoutMs, signal: drawSignal(random) }
  const lock = await inTime(process, timeoutMs, space.acquireOrphan(name, options)).catch(
    (error: unknown) => {
      if (!OrphanNotFoundError.is(error)) throw error
      return space.acquire(name, options)
    },
  )
  const entry: Entry<Lock> = { process, key: `estate/${name}`, lock }
  checker.enter(entry)
  checker.assertNewest(entry)
  await holding(context, entry, async () => {
    await delay(random.chance(1, 2) ? random.below(3_000) : drawHoldMs(random))
  })
}

/** The checker's view of a lock that a recipe does not expose. `look` lets the library read the clock. */
function heldBy(
  mode: LockMode,
  { signal, token }: Pick<WebLock, 'signal' | 'token'>,
  look: () => unknown,
): Held {
  return {
    mode,
    signal,
    token,
    get held(): boolean {
      try {
        look()
      } catch {
        // The signal has the error.
      }
      return !signal.aborted
    },
  }
}

const web: Job = async (context) => {
  const { cluster, process, random } = context
  const [locks, name] = [webLocks(cluster, 'thefts'), random.pick(NAMES)]
  const mode = random.pick(['shared', 'exclusive'] as const)
  const ways = [{ mode }, { mode, ifAvailable: true }, { steal: true }]
  const options = random.chance(1, 4) ? { mode, signal: drawSignal(random) } : random.pick(ways)
  const body = async (lock: WebLock | null): Promise<void> => {
    if (lock === null) return
    await inBody(context, [
      [`web/${name}`, heldBy(lock.mode === 'shared' ? 'PR' : 'EX', lock, () => lock.signal)],
    ])
    if (lock.signal.aborted || random.chance(3, 4)) return
    const since = context.checker.now
    const { held } = await locks.query().catch((error: unknown) => {
      // A query gives up on a recovery that faults prolong.
      if (!CallRefusedError.is(error) || !error.message.includes('locks may be missing'))
        throw error
      context.checker.assertExcused(process, 'failed to query', error, {
        since,
        needsEachNode: true,
      })
      return { held: undefined }
    })
    if (lock.signal.aborted || held === undefined || held.some((one) => one.name === name)) return
    throw new Violation('programs', `a query does not show ${name} of ${process.program}`)
  }
  let running: Promise<void> | undefined
  const run = (lock: WebLock | null): Promise<void> => {
    running = body(lock)
    return running
  }
  await locks.request(name, options, run).catch((error: unknown) => {
    if (!(error instanceof DOMException && error.name === 'AbortError')) context.checkError(error)
  })
  // The callback keeps running after the lock is stolen or lost.
  await running
}

/** A marker that fails after its job needs the same excuse as any other failed call. */
function throwCause(error: unknown): never {
  throw LockRefusedError.is(error) ? (error.cause ?? error) : error
}

const readerOrWriter: Job = (context) => {
  const { cluster, random } = context
  const space = cluster.lockspace('recipes')
  const body = (lock: Lock): Promise<void> => inBody(context, [[`recipes/${lock.name}`, lock]])
  const once = { atLeastMs: random.below(500), takeOver: random.chance(1, 2) }
  const way = random.pick(['read', 'read', 'write', 'once'] as const)
  return way === 'once'
    ? runOnce(space, 'once', body, once).catch(throwCause)
    : readWriteLock(space, 'catalogue')[way](body)
}

const voter: Job = async (context) => {
  const { cluster, process, random } = context
  const election = leaderElection(cluster.lockspace('recipes'), 'term')
  if (random.chance(1, 2)) {
    await election.lead(process.program, (term) =>
      inBody(context, [['term', heldBy('EX', term, term.assertLeading)]]),
    )
    return
  }
  let last = 0n
  for await (const { token } of election.follow({ signal: drawSignal(random) })) {
    if (token <= last) throw new Violation('programs', `the term ${token} came after ${last}`)
    last = token
  }
}

export const rareJobs: readonly Job[] = [cached, pipelined, tree, web, readerOrWriter, voter]
