/**
 * The jobs of a program that locks so often that it opens links to the masters. They
 * check that links are transparent to the program.
 */
import { type Completion, type Lock, type LockHandle, LockLostError } from '@holdfast/client'
import { Violation } from '../checkers/checker.ts'
import { drawHoldMs, holding, type Job, type JobContext, take } from './jobs.ts'
import { delay } from './virtual-system.ts'

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
/** More than the client library needs to count the program as busy, and to open its links. */
const BURST = 120
const CHILD = { name: 'child', mode: 'EX' } as const

/** Takes many locks in a short time, four at once. */
const burst: Job = async (context) => {
  const { cluster, process, random } = context
  const space = cluster.lockspace('rush')
  const lane = async (): Promise<void> => {
    for (let left = BURST / 4; left > 0 && !process.isClosed; left -= 1) {
      const label = random.chance(1, 2) ? {} : { label: random.pick(['job', 'für']) }
      const key = `rush/${random.chance(1, 4) ? '' : process.program}${random.pick(NAMES)}`
      const entry = await take(context, space, key, { mode: 'EX', ...label })
      await holding(context, entry, () => Promise.resolve())
    }
  }
  await Promise.all([0, 1, 2, 3].map(() => lane().catch(context.checkError)))
}

/** Makes pairs of calls without a pause, so that the first link opens between the two calls of some pair. */
const pipeline: Job = async ({ cluster, process, checker, random, checkError }) => {
  const space = cluster.lockspace('order')
  const pair = async (name: string): Promise<void> => {
    const { failovers } = process.observed
    const earlier = space.enqueue({ name, mode: 'EX', alone: true })
    try {
      await delay(random.below(8))
      const later = await space.tryAcquire(name)
      await later?.unlock()
      await earlier.completion
      if (later === undefined || !earlier.held) return
      const hasFailedOver = process.observed.failovers > failovers
      if (checker.isExempt('failed-over-before-queued', { hasFailedOver })) return
      throw new Violation(
        'programs',
        `${name} was granted before the earlier request for that name`,
      )
    } finally {
      await earlier.unlock()
    }
  }
  const lane = async (): Promise<void> => {
    for (let left = BURST / 8; left > 0 && !process.isClosed; left -= 1)
      await pair(checker.newOwner(process.program))
  }
  await Promise.all(Array.from({ length: 8 }, () => lane().catch(checkError)))
}

/** Waits for one name a few times, which alone opens a link at its master. */
const contention: Job = async (context) => {
  const space = context.cluster.lockspace('rush')
  const lane = async (): Promise<void> => {
    for (let left = 4; left > 0 && !context.process.isClosed; left -= 1)
      await holding(context, await take(context, space, 'rush/a', { mode: 'EX' }), () => delay(20))
  }
  await Promise.all([0, 1].map(() => lane().catch(context.checkError)))
}

/** A busy program begins with one of these. */
export const openingJobs: readonly Job[] = [burst, burst, pipeline, contention]

/** Holds locks in several sessions. When one is lost with its session, all must be lost. */
const spread: Job = async (context) => {
  const { cluster, process, checker, random } = context
  const [space, stem] = [cluster.lockspace('spread'), checker.newOwner(process.program)]
  const locks: Lock[] = []
  const onLoss = ({ signal }: Lock): void => {
    if (!LockLostError.is(signal.reason) || signal.reason.reason === 'revoked') return
    const others = [...locks]
    queueMicrotask(() => {
      if (!others.some(({ held }) => held)) return
      throw new Violation('programs', `${process.program} lost only some locks: ${signal.reason}`)
    })
  }
  const hold = async ([name, ...rest]: readonly string[]): Promise<void> => {
    if (name === undefined) return await delay(drawHoldMs(random) + random.below(5_000))
    const entry = await take(context, space, `spread/${stem} ${name}`, { mode: 'EX' })
    locks.push(entry.lock)
    entry.lock.signal.addEventListener('abort', () => onLoss(entry.lock))
    await holding(context, entry, () => hold(rest))
  }
  await hold(NAMES.slice(0, 4))
}

/** Makes calls on a name of its own without waiting for the earlier ones. Only `acquire` may use a link. */
const inOrder: Job = async (context) => {
  const { cluster, process, checker, random } = context
  const [space, name] = [cluster.lockspace('order'), checker.newOwner(process.program)]
  // This lock shows whether the session has lasted. It also makes the node of its session the master.
  await using anchor = await space.acquire(name, { mode: 'NL' })
  const relayed = space.enqueue({ name, mode: 'EX', alone: true })
  const tryAfter = async (earlier: Promise<Completion>, isFree: boolean): Promise<void> => {
    const requesters = new Set<string | undefined>()
    process.observed.requesters.set(name, requesters)
    const lock = await space.tryAcquire(name)
    process.observed.requesters.delete(name)
    await lock?.unlock()
    if ((lock !== undefined) === isFree) return
    // A node that leaves refuses a new request.
    const { outcome } = await earlier
    if (outcome === 'lost' || (outcome === 'refused' && !isFree) || !anchor.held) return
    if (isFree && checker.isExempt('own-unheard-grant', { sessions: requesters.size })) return
    const result = isFree ? 'denied after its own unlock' : 'granted before its earlier request'
    throw new Violation('programs', `a request of ${process.program} for ${name} was ${result}`)
  }
  try {
    await tryAfter(relayed.completion, false)
    if (!relayed.held) return
    const giving = random.chance(1, 2) ? relayed.unlock() : relayed.convert('NL')
    if (random.chance(1, 2)) await giving
    await tryAfter(giving, true)
  } finally {
    await relayed.unlock()
  }
}

/** Waits on a link for a lock that it holds at its home. The unlock must not wait for that grant. */
const behindItself: Job = async ({ cluster, process, checker }) => {
  const [space, name] = [cluster.lockspace('order'), checker.newOwner(process.program)]
  const relayed = space.enqueue({ name, mode: 'EX', alone: true })
  await relayed.completion
  const [next] = await Promise.all([space.acquire(name), relayed.unlock()])
  await next.unlock()
}

/** Holds a lock of the session's own party below `parent`, unless the deadlock search denies it. */
async function holdChild(
  { cluster, checker, process }: JobContext,
  parent: Lock | LockHandle,
  work: () => Promise<unknown>,
): Promise<void> {
  const lock = cluster.lockspace('crossing').enqueue({ ...CHILD, parent })
  const entry = { process, key: `crossing/${parent.name}/child`, lock }
  try {
    const { outcome, reason } = await lock.completion
    checker.note(process.program, 'hears', { key: entry.key, outcome, reason })
    if (outcome !== 'granted' || !lock.held) return
    checker.enter(entry)
    await work()
  } finally {
    checker.leave(entry)
    await lock.unlock()
  }
}

/**
 * Takes the children of two roots in any order. The roots may be in two sessions, so the cycle shows only if
 * these count as one (joint) party.
 */
const crossing: Job = async (context) => {
  const { cluster, random } = context
  const space = cluster.lockspace('crossing')
  const roots = NAMES.slice(0, 3)
  const one = random.pick(roots)
  const other = random.pick(roots.filter((name) => name !== one))
  await using first = await space.acquire(one, { mode: 'CR' })
  await using second = await space.acquire(other, { mode: 'CR' })
  if (!first.held) return
  await holdChild(context, first, async () => {
    await delay(random.below(1_000))
    if (second.held) await holdChild(context, second, () => delay(random.below(50)))
  })
}

/** Holds one root on a link and at its home. */
async function withTwinRoots(
  { cluster, process, checker }: JobContext,
  work: (routed: Lock, relayed: LockHandle) => Promise<void>,
): Promise<void> {
  const [space, name] = [cluster.lockspace('crossing'), checker.newOwner(process.program)]
  await using routed = await space.acquire(name, { mode: 'CR' })
  const relayed = space.enqueue({ name, mode: 'CR', alone: true })
  try {
    if ((await relayed.completion).outcome !== 'granted') return
    if (relayed.held && routed.held) await work(routed, relayed)
  } finally {
    await relayed.unlock()
  }
}

/**
 * Requests on a link a child that it holds at its home. That call must end without a deadlock
 * search.
 */
const belowItself: Job = (context) =>
  withTwinRoots(context, (routed, relayed) =>
    holdChild(context, relayed, async () => {
      const { cluster, process } = context
      const again = cluster.lockspace('crossing').enqueue({ ...CHILD, parent: routed })
      const { outcome, reason = '' } = await again.completion
      await again.unlock()
      if (outcome !== 'deadlock' || reason.includes('its own lock')) return
      throw new Violation('programs', `${process.program} has waited for its own lock: ${reason}`)
    }),
  )

/** Queues for one child on both connections. When it has the child, only the search can end its other call. */
const queuedTwice: Job = (context) =>
  withTwinRoots(context, async (routed, relayed) => {
    const space = context.cluster.lockspace('crossing')
    const ahead = space.enqueue({ ...CHILD, parent: relayed, alone: true })
    const calls = [relayed, routed].map((parent) => space.enqueue({ ...CHILD, parent }))
    await ahead.completion
    await ahead.unlock()
    await Promise.all(calls.map(({ completion }) => completion))
    await Promise.all(calls.map((lock) => lock.unlock()))
  })

/**
 * Leaves a lockspace in which it has locks on several links, right after sending a conversion. It must
 * keep all locks, or none.
 */
const leaving: Job = async ({ cluster, process, checker, random }) => {
  const name = checker.newOwner(process.program)
  const locks: Lock[] = []
  try {
    for (const one of NAMES.slice(0, 4))
      locks.push(await cluster.lockspace(name).acquire(one, { mode: 'NL' }))
    const space = await cluster.openLockspace(name)
    const converting = random.pick(locks).handle.convert(random.pick(['NL', 'EX']))
    const leave = space.leave({ force: 'idle' }).then(
      () => true,
      () => false,
    )
    const later = cluster.lockspace(name).acquire('later', { mode: 'NL' })
    const [hasLeft, last] = await Promise.all([leave, later, converting])
    const isFreed = last.signal.reason?.reason === 'lockspace-left'
    last.release()
    if (isFreed) throw new Violation('programs', `leaving ${name} has freed a later lock`)
    const held = locks.filter((lock) => lock.held).length
    const left = locks.filter(({ signal }) => signal.reason?.reason === 'lockspace-left').length
    if (hasLeft ? held > 0 : left > 0 && held > 0)
      throw new Violation('programs', `${process.program} has left ${name} only on some links`)
    await space.leave({ force: 'discard' })
  } finally {
    for (const lock of locks) lock.release()
  }
}

export const busyJobs: readonly Job[] = [
  burst,
  spread,
  spread,
  inOrder,
  inOrder,
  behindItself,
  crossing,
  crossing,
  belowItself,
  queuedTwice,
  leaving,
]
