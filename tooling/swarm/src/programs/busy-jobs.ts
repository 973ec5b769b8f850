/**
 * The jobs of a program that locks so often that it opens direct sessions to the masters (branches). They
 * check that branches are transparent to the program.
 */
import { type Completion, type Lock, type LockHandle, LockLostError } from '@holdfast/client'
import { Violation } from '../checkers/checker.ts'
import { type Desk, drawHoldMs, holding, type Job, take } from './jobs.ts'
import { delay } from './virtual-system.ts'

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
/** More than the client library needs to count the program as busy, and to open its branches. */
const RUSH = 120
const CHILD = { name: 'child', mode: 'EX' } as const

/** Takes many locks in a short time, four at once. */
const rush: Job = async (desk) => {
  const { cluster, process, random } = desk
  const space = cluster.lockspace('rush')
  const lane = async (): Promise<void> => {
    for (let left = RUSH / 4; left > 0 && !process.isClosed; left -= 1) {
      const label = random.chance(1, 2) ? {} : { label: random.pick(['job', 'für']) }
      const key = `rush/${random.chance(1, 4) ? '' : process.program}${random.pick(NAMES)}`
      const entry = await take(desk, space, key, { mode: 'EX', ...label })
      await holding(desk, entry, () => Promise.resolve())
    }
  }
  await Promise.all([0, 1, 2, 3].map(() => lane().catch(desk.judge)))
}

/** Makes pairs of calls without a pause, so that the first branch opens between the two calls of some pair. */
const pipeline: Job = async ({ cluster, process, ledger, random, judge }) => {
  const space = cluster.lockspace('order')
  const pair = async (name: string): Promise<void> => {
    const { moves } = process.fortune
    const earlier = space.enqueue({ name, mode: 'EX', alone: true })
    try {
      await delay(random.below(8))
      const later = await space.tryAcquire(name)
      await later?.unlock()
      await earlier.completion
      if (later === undefined || !earlier.held) return
      const hasMoved = process.fortune.moves > moves
      if (ledger.isExempt('moved-before-queued', { hasMoved })) return
      throw new Violation(
        'programs',
        `${name} was granted before the earlier request for that name`,
      )
    } finally {
      await earlier.unlock()
    }
  }
  const lane = async (): Promise<void> => {
    for (let left = RUSH / 8; left > 0 && !process.isClosed; left -= 1)
      await pair(ledger.newOwner(process.program))
  }
  await Promise.all(Array.from({ length: 8 }, () => lane().catch(judge)))
}

/** A busy program begins with one of these. */
export const openingJobs: readonly Job[] = [rush, rush, pipeline]

/** Holds locks in several sessions. When one is lost with its session, all must be lost. */
const spread: Job = async (desk) => {
  const { cluster, process, ledger, random } = desk
  const [space, stem] = [cluster.lockspace('spread'), ledger.newOwner(process.program)]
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
    const entry = await take(desk, space, `spread/${stem} ${name}`, { mode: 'EX' })
    locks.push(entry.lock)
    entry.lock.signal.addEventListener('abort', () => onLoss(entry.lock))
    await holding(desk, entry, () => hold(rest))
  }
  await hold(NAMES.slice(0, 4))
}

/** Makes calls on a name of its own without waiting for the earlier ones. Only `acquire` may use a branch. */
const inOrder: Job = async (desk) => {
  const { cluster, process, ledger, random } = desk
  const [space, name] = [cluster.lockspace('order'), ledger.newOwner(process.program)]
  // This lock shows whether the session has lasted. It also makes the node of its session the master.
  await using anchor = await space.acquire(name, { mode: 'NL' })
  const relayed = space.enqueue({ name, mode: 'EX', alone: true })
  const tryAfter = async (earlier: Promise<Completion>, isFree: boolean): Promise<void> => {
    const askers = new Set<string | undefined>()
    process.fortune.askers.set(name, askers)
    const lock = await space.tryAcquire(name)
    process.fortune.askers.delete(name)
    await lock?.unlock()
    if ((lock !== undefined) === isFree) return
    // A node that leaves refuses a new request.
    const { outcome } = await earlier
    if (outcome === 'lost' || (outcome === 'refused' && !isFree) || !anchor.held) return
    if (isFree && ledger.isExempt('own-unheard-grant', { sessions: askers.size })) return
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

/** Waits on a branch for a lock that it holds on its first connection. The unlock must not wait for that grant. */
const behindItself: Job = async ({ cluster, process, ledger }) => {
  const [space, name] = [cluster.lockspace('order'), ledger.newOwner(process.program)]
  const relayed = space.enqueue({ name, mode: 'EX', alone: true })
  await relayed.completion
  const [next] = await Promise.all([space.acquire(name), relayed.unlock()])
  await next.unlock()
}

/** Holds a lock of the session's own party below `parent`, unless the deadlock search denies it. */
async function holdBelow(
  { cluster, ledger, process }: Desk,
  parent: Lock | LockHandle,
  work: () => Promise<unknown>,
): Promise<void> {
  const lock = cluster.lockspace('crossing').enqueue({ ...CHILD, parent })
  const entry = { process, key: `crossing/${parent.name}/child`, lock }
  try {
    const { outcome, reason } = await lock.completion
    ledger.note(process.program, 'hears', { key: entry.key, outcome, reason })
    if (outcome !== 'granted' || !lock.held) return
    ledger.enter(entry)
    await work()
  } finally {
    ledger.leave(entry)
    await lock.unlock()
  }
}

/**
 * Takes the children of two roots in any order. The roots may be in two sessions, so the cycle shows only if
 * these count as one (joint) party.
 */
const crossing: Job = async (desk) => {
  const { cluster, random } = desk
  const space = cluster.lockspace('crossing')
  const roots = NAMES.slice(0, 3)
  const one = random.pick(roots)
  const other = random.pick(roots.filter((name) => name !== one))
  await using first = await space.acquire(one, { mode: 'CR' })
  await using second = await space.acquire(other, { mode: 'CR' })
  if (!first.held) return
  await holdBelow(desk, first, async () => {
    await delay(random.below(1_000))
    if (second.held) await holdBelow(desk, second, () => delay(random.below(50)))
  })
}

/** Holds one root on a branch and on the first connection. */
async function withTwinRoots(
  { cluster, process, ledger }: Desk,
  work: (routed: Lock, relayed: LockHandle) => Promise<void>,
): Promise<void> {
  const [space, name] = [cluster.lockspace('crossing'), ledger.newOwner(process.program)]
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
 * Requests on a branch a child that it holds on its first connection. That call must end without a deadlock
 * search.
 */
const belowItself: Job = (desk) =>
  withTwinRoots(desk, (routed, relayed) =>
    holdBelow(desk, relayed, async () => {
      const { cluster, process } = desk
      const again = cluster.lockspace('crossing').enqueue({ ...CHILD, parent: routed })
      const { outcome, reason = '' } = await again.completion
      await again.unlock()
      if (outcome !== 'deadlock' || reason.includes('its own lock')) return
      throw new Violation('programs', `${process.program} has waited for its own lock: ${reason}`)
    }),
  )

/** Queues for one child on both connections. When it has the child, only the search can end its other call. */
const twiceInLine: Job = (desk) =>
  withTwinRoots(desk, async (routed, relayed) => {
    const space = desk.cluster.lockspace('crossing')
    const ahead = space.enqueue({ ...CHILD, parent: relayed, alone: true })
    const calls = [relayed, routed].map((parent) => space.enqueue({ ...CHILD, parent }))
    await ahead.completion
    await ahead.unlock()
    await Promise.all(calls.map(({ completion }) => completion))
    await Promise.all(calls.map((lock) => lock.unlock()))
  })

/**
 * Leaves a lockspace in which it has locks in several sessions, right after sending a conversion. It must
 * keep all locks, or none.
 */
const leaving: Job = async ({ cluster, process, ledger, random }) => {
  const name = ledger.newOwner(process.program)
  const locks: Lock[] = []
  try {
    for (const one of NAMES.slice(0, 4))
      locks.push(await cluster.lockspace(name).acquire(one, { mode: 'NL' }))
    const space = await cluster.openLockspace(name)
    const converting = random.pick(locks).handle.convert(random.pick(['NL', 'EX']))
    const hasLeft = await space.leave({ force: 'idle' }).then(
      () => true,
      () => false,
    )
    await converting
    const held = locks.filter((lock) => lock.held).length
    const left = locks.filter(({ signal }) => signal.reason?.reason === 'lockspace-left').length
    if (hasLeft ? held > 0 : left > 0 && held > 0)
      throw new Violation('programs', `${process.program} has left ${name} only in some sessions`)
    await space.leave({ force: 'discard' })
  } finally {
    for (const lock of locks) lock.release()
  }
}

export const busyJobs: readonly Job[] = [
  rush,
  spread,
  spread,
  inOrder,
  inOrder,
  behindItself,
  crossing,
  crossing,
  belowItself,
  twiceInLine,
  leaving,
]
