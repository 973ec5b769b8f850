/** Tickets and markers that last through whole faults. Each has a name of its own, so the job knows its state. */
import { handOver, LockRefusedError, OrphanNotFoundError, redeem } from '@holdfast/client'
import { runJob } from '@holdfast/client/internal'
import { runOnce } from '@holdfast/client/recipes'
import { Violation } from '../checkers/checker.ts'
import { ABORT_REASON, type Job, type JobContext, take } from './jobs.ts'
import { delay, timeOfDay } from './virtual-system.ts'

/** Longer than any world. */
const LONG_MS = 3_600_000
const SPACE = 'reserved'
/** A purge of this lockspace meets only markers. */
const MARKED = 'marked'
/** Few enough that programs meet, and enough that new markers are set until a world ends. */
const JOBS = 100

function pause({ random, checker }: JobContext): Promise<void> {
  return delay(random.below(random.pick([50, Math.ceil(3 * checker.promiseMs)])))
}

async function isFree({ cluster }: JobContext, name: string, space = SPACE): Promise<boolean> {
  const lock = await cluster.lockspace(space).tryAcquire(name)
  lock?.release()
  return lock !== undefined
}

/** A waiting call keeps the name in use over a takeover. Without one, only the reservation is left of it. */
async function becomesFree(context: JobContext, name: string): Promise<boolean> {
  const { cluster, random } = context
  if (random.chance(1, 3)) return await pause(context).then(() => isFree(context, name))
  const patience = new AbortController()
  const waiting = cluster
    .lockspace(SPACE)
    .request(name, { signal: patience.signal }, () => true)
    .catch(() => false)
  await pause(context)
  patience.abort()
  return await waiting
}

/** The fencing token of the redeemed lock, or `undefined` for a void ticket. */
async function tokenFor({ cluster }: JobContext, ticket: string): Promise<bigint | undefined> {
  try {
    await using lock = await redeem(cluster.lockspace(SPACE), ticket)
    return lock.token
  } catch (error) {
    if (!OrphanNotFoundError.is(error)) throw error
    return undefined
  }
}

const lateRedeemer: Job = async (context) => {
  const { cluster, checker, random } = context
  const name = random.hex16()
  const fail = (what: string): never => {
    throw new Violation('programs', `the ticket for ${name} ${what}`)
  }
  const entry = await take(context, cluster.lockspace(SPACE), `${SPACE}/${name}`, { mode: 'EX' })
  const { lock } = entry
  const { token = 0n } = lock
  checker.leave(entry)
  const ticket = await handOver(lock, { withinMs: LONG_MS })
    .catch((error: unknown) => {
      checker.assertMayFailHandOver(entry, error)
      throw error
    })
    .finally(() => lock.release())
  const wasFree = await becomesFree(context, name)
  const next = await tokenFor(context, ticket)
  if (next === undefined && checker.keepsReservations) fail('was lost')
  if (next === undefined) return
  checker.counts.redemptions += 1
  if (wasFree) fail('worked after another holder')
  if (next <= token) fail('gave no higher token')
  await pause(context)
  checker.counts.repeatedTickets += 1
  if ((await tokenFor(context, ticket)) !== undefined) fail('worked twice')
}

/** Now and then, more tickets than one write of the table takes. */
const backlog: Job = async (context) => {
  const length = context.random.chance(1, 12) ? 110 : 1
  const ends = await Promise.allSettled(Array.from({ length }, () => lateRedeemer(context)))
  const errors: unknown[] = ends.flatMap((end) => (end.status === 'rejected' ? end.reason : []))
  if (errors.length > 0) throw errors.find((one) => one instanceof Violation) ?? errors[0]
}

/** Two redeemers of a shared lock do not conflict, so after a change of its master only V3 separates them. */
const rivalRedeemers: Job = async (context) => {
  const [space, name] = [context.cluster.lockspace(SPACE), context.random.hex16()]
  const lock = await space.acquire(name, { mode: 'PR' })
  const ticket = await handOver(lock, { withinMs: LONG_MS }).finally(() => lock.release())
  await pause(context)
  const ends = await Promise.allSettled(
    [0, 1].map(() => redeem(space, ticket).then((one) => one.release())),
  )
  if (ends.every(({ status }) => status === 'fulfilled'))
    throw new Violation('programs', `the ticket for ${name} worked for two redeemers`)
}

/** The jobs that have begun in each world. */
const begunIn = new WeakMap<object, Set<string>>()

/**
 * All programs try the same jobs, and none may begin twice, however it has ended. A job goes on after the loss of its
 * lock, and looks for its marker, perhaps after a purge.
 */
const markedRun: Job = async (context) => {
  const { cluster, checker, random } = context
  const [name, done] = [`job-${random.below(JOBS)}`, new AbortController()]
  const begun = begunIn.get(checker) ?? new Set()
  begunIn.set(checker, begun)
  const look = async (): Promise<void> => {
    if (begun.has(name) && checker.keepsReservations)
      throw new Violation('programs', `${name} has begun twice`)
    begun.add(name)
    await pause(context)
    // A view change or a failover interrupts a purge.
    if (random.chance(1, 2))
      await cluster
        .lockspace(MARKED)
        .purge()
        .catch(() => undefined)
    if ((await isFree(context, `${name}/ran`, MARKED)) && checker.keepsReservations)
      throw new Violation('programs', `the marker of ${name} was lost`)
    if (random.chance(1, 4)) throw ABORT_REASON
  }
  // A simulated wall clock begins in 1970, and may step back. `runOnce` must not take this for a time of the real `Date`.
  const options = { dueAt: 2 ** 32, atLeastMs: LONG_MS, signal: done.signal }
  await runOnce(cluster.lockspace(MARKED), name, () => look().finally(() => done.abort()), options)
}

const PERIOD_MS = 1_000
/** Enough periods that a late clock meets markers which are compacted. */
const SKEW_MS = 12 * PERIOD_MS

/** In each world, how many calls of each period have given no answer. Each of them may have left a marker without a run. */
const unansweredIn = new WeakMap<object, Map<number, number>>()

/**
 * Timers fire early, late or at any phase, on clocks that differ by many periods. No period may begin twice, and none may
 * count as begun if it has not.
 */
const periodicRun: Job = async (context) => {
  for (let calls = 0; calls < 4; calls += 1) {
    const at = Math.max(1, timeOfDay() + context.random.below(SKEW_MS))
    await runPeriod(context, Math.ceil(at / PERIOD_MS))
  }
}

async function runPeriod({ cluster, checker, random }: JobContext, period: number): Promise<void> {
  const begun = begunIn.getOrInsertComputed(checker, () => new Set())
  const unanswered = unansweredIn.getOrInsertComputed(checker, () => new Map())
  const count = (change: number): void =>
    void unanswered.set(period, (unanswered.get(period) ?? 0) + change)
  const job = async (): Promise<void> => {
    if (begun.has(`${period}`) && checker.keepsReservations)
      throw new Violation('programs', `the job has begun twice in period ${period}`)
    begun.add(`${period}`)
    await delay(random.below(random.pick([10, 10, 2 * PERIOD_MS])))
  }
  const dueAt = period * PERIOD_MS + random.pick([-5, 0, random.below(0.9 * PERIOD_MS)])
  let isLeftOut = false
  const leaveOut = (): void => {
    isLeftOut = true
  }
  count(1)
  const call = [job, { everyMs: PERIOD_MS, dueAt }] as const
  await runJob(cluster.lockspace(MARKED), 'report', call, leaveOut).catch((error: unknown) => {
    if (!LockRefusedError.is(error) || !error.message.includes('cannot tell')) throw error
    leaveOut()
  })
  count(-1)
  if (!isLeftOut && !begun.has(`${period}`) && unanswered.get(period) === 0)
    throw new Violation('programs', `period ${period} counts as begun, but nobody has run it`)
}

/** Each ticket of one world's backlog is tried again and again, so also several restarts after its use. */
function createTicketBacklogJob(): Job {
  const [backlog, used] = [[] as string[], new Set<string>()]
  return async (context) => {
    const { cluster, random } = context
    const lock = await cluster.lockspace(SPACE).acquire(random.hex16())
    backlog.push(await handOver(lock, { withinMs: LONG_MS }).finally(() => lock.release()))
    for (const ticket of [random.pick(backlog), random.pick(backlog)]) {
      if ((await tokenFor(context, ticket)) === undefined) continue
      if (used.has(ticket)) throw new Violation('programs', 'a ticket of the backlog worked twice')
      used.add(ticket)
    }
  }
}

/** The same for orphans. */
function createOrphanBacklogJob(): Job {
  const [backlog, freed] = [[] as string[], new Set<string>()]
  return async ({ cluster, random }) => {
    const [space, name] = [cluster.lockspace(SPACE), random.hex16()]
    const { handle } = await space.acquire(name)
    await handle.unlock({ orphan: true })
    backlog.push(name)
    const chosen = random.pick(backlog)
    const wasFreed = freed.has(chosen)
    const lock = await space
      .acquireOrphan(chosen, { persistent: false })
      .catch((error: unknown) => {
        if (!OrphanNotFoundError.is(error)) throw error
      })
    await lock?.unlock()
    if (lock === undefined) return
    if (wasFreed) throw new Violation('programs', `the orphan ${chosen} came back after its unlock`)
    freed.add(chosen)
  }
}

export function createBacklogJob(): Job {
  const [tickets, orphans] = [createTicketBacklogJob(), createOrphanBacklogJob()]
  return (context) => (context.random.chance(2, 3) ? tickets : orphans)(context)
}

export const reservationJobs: readonly Job[] = [
  lateRedeemer,
  backlog,
  rivalRedeemers,
  markedRun,
  periodicRun,
]
