/** Finds locks for the commands of an operator. */
import { setTimeout as delay } from 'node:timers/promises'
import {
  CallRefusedError,
  type Cluster,
  type LockQuery,
  type LockQueryFilter,
  type LockReport,
  type SessionReport,
} from '@holdfast/client'
import type { Surveyor } from '@holdfast/console/internal'
import { EXIT, ExitError } from '../../io/exit-code.ts'
import { assertGranting } from '../../io/trouble.ts'

/** How many locks are read. No operator reads a longer list. */
const LOCKS_MAX = 10_000
/** How often a command that lists locks makes sure that the cluster still has a majority, in ms. */
const QUORUM_CHECK_MS = 2_000
/**
 * How long a query for waits may go without receiving a lock, in ms. By then the cluster has detected a dead
 * member.
 */
const IDLE_TIMEOUT_MS = 5_000
/** How long a command waits for a whole list of locks, in ms. */
const RECOVERY_MS = 30_000

interface Choice {
  /** The maximum number of locks to return. */
  readonly most?: number
  readonly isWanted?: (lock: LockReport) => boolean
}

/** Called for each listed lock. Returns false to stop. */
type Take = (lock: LockReport) => boolean

export function findLocks(
  cluster: Cluster,
  filter: LockQueryFilter,
  { most = LOCKS_MAX, isWanted }: Choice = {},
): Promise<readonly LockReport[]> {
  const pageSize = isWanted === undefined ? Math.min(most, 1_000) : 1_000
  return untilKnown(cluster, async () => {
    const found: LockReport[] = []
    const take: Take = (lock) => isWanted?.(lock) === false || found.push(lock) < most
    return (await readWhole(cluster, { filter, pageSize }, take)) ? found : undefined
  })
}

/**
 * Retries while the result may be incomplete, because a command would mistake a missing lock for a free one.
 */
export async function untilKnown<Result>(
  cluster: Cluster,
  query: () => Promise<Result | undefined>,
): Promise<Result> {
  const until = performance.now() + RECOVERY_MS
  while (performance.now() < until) {
    const found = await whileGranting(cluster, query)
    if (found !== undefined) return found
    await delay(100)
  }
  const sentence =
    'the nodes do not know all locks yet after a change of the cluster: see holdfast status'
  throw new ExitError(sentence, { exitCode: EXIT.unavailable })
}

/**
 * Queries once. Returns false if the result may be incomplete, or if the query times out because a member has
 * failed.
 */
export async function readIfKnown(
  cluster: Cluster,
  surveyor: Surveyor,
  sessions: readonly SessionReport[],
): Promise<boolean> {
  const silence = Promise.withResolvers<false>()
  const timer = setTimeout(() => silence.resolve(false), IDLE_TIMEOUT_MS)
  let isWhole = true
  const onPartial = (): void => {
    isWhole = false
  }
  async function* list(filter: LockQueryFilter): AsyncIterable<LockReport> {
    timer.refresh()
    for await (const lock of cluster.locks({ filter, onPartial })) {
      timer.refresh()
      yield lock
    }
  }
  try {
    return await Promise.race([surveyor.read(list, sessions).then(() => isWhole), silence.promise])
  } catch (error) {
    if (CallRefusedError.is(error)) return false
    throw error
  } finally {
    clearTimeout(timer)
  }
}

/** False when locks may be missing. */
async function readWhole(cluster: Cluster, query: LockQuery, take: Take): Promise<boolean> {
  let isWhole = true
  const onPartial = (): void => {
    isWhole = false
  }
  try {
    for await (const lock of cluster.locks({ ...query, onPartial })) {
      if (!take(lock)) break
    }
  } catch (error) {
    if (CallRefusedError.is(error) && error.refusal === 'changed') return false
    throw error
  }
  return isWhole
}

/**
 * Runs a query for locks. Rejects when the cluster has no majority, because no node knows all locks then, and the
 * query would wait for a majority.
 */
export async function whileGranting<Result>(
  cluster: Cluster,
  query: () => Promise<Result>,
): Promise<Result> {
  await assertGranting(cluster)
  const answered = new AbortController()
  try {
    return await Promise.race([query(), rejectOnTrouble(cluster, answered.signal)])
  } finally {
    answered.abort()
  }
}

/** Never resolves. Rejects when the cluster becomes unavailable, or when the query has been answered. */
async function rejectOnTrouble(cluster: Cluster, answered: AbortSignal): Promise<never> {
  for (;;) {
    await delay(QUORUM_CHECK_MS, undefined, { signal: answered })
    await assertGranting(cluster)
  }
}
