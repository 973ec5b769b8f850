/** Finds locks for the commands of an operator. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster, LockQueryFilter, LockReport } from '@holdfast/client'
import { EXIT, ExitError, usageError } from '../io/exit-code.ts'
import { typedName, writeResource } from '../io/lock-words.ts'
import type { Terminal } from '../io/terminal.ts'
import { assertGranting } from '../io/trouble.ts'
import { readLocksFlags } from './locks-flags.ts'

/** A lock as the command line names it. */
export interface NamedLock {
  readonly names: readonly string[]
  readonly space: string
}

/** How many locks are read. No operator reads a longer list. */
const LOCKS_MAX = 10_000
/** How often a command that lists locks makes sure that the cluster still has a majority, in ms. */
const LOOK_MS = 2_000
/** How long a command waits for a whole list of locks, in ms. */
const RECOVERY_MS = 30_000

/** All locks on one name, in the order of its queues. When there are none, tells where such a name is locked. */
export async function locksOn(
  cluster: Cluster,
  named: NamedLock,
  terminal: Terminal,
): Promise<readonly LockReport[]> {
  const { filter } = readLocksFlags({ resource: named.names, space: named.space, blockers: true })
  const found = await findLocks(cluster, filter)
  if (found.length === 0) await suggestOtherName(cluster, named, terminal)
  return found
}

/**
 * Tables show `jobs/nightly`, and a command needs `--space jobs nightly`. An operator who types the first form, or
 * forgets the lockspace, would otherwise take a busy lock for a free one. The first form is a wrong call, and ends
 * the command.
 */
export async function suggestOtherName(
  cluster: Cluster,
  { names }: NamedLock,
  terminal: Terminal,
): Promise<void> {
  const typed = names.join(' > ')
  const all = (await findLocks(cluster, {})).map(({ resource }) => resource)
  const isTyped = (shown: string): boolean =>
    shown === typed || shown.endsWith(`/${typed}`) || shown.endsWith(` > ${typed}`)
  const named = all.filter(({ space }) => space !== '')
  const copied = named.find((resource) => writeResource(resource) === typed)
  if (copied !== undefined) {
    throw usageError(`There is a lock on ${typed}. Name it as: ${typedName(copied)}`)
  }
  const same = named.find((resource) => isTyped(writeResource(resource)))
  // A semaphore has a lock for each slot: `exports/1`, `exports/2`.
  const meant =
    same ?? named.find((resource) => isTyped(writeResource(resource).replace(/\/\d+$/, '')))
  if (meant === undefined) return
  const resource = typedName(meant)
  const what =
    same === undefined
      ? `${typed} may be a semaphore: each slot is a lock. There is one`
      : 'There is a lock'
  terminal.tell(`${what} on ${writeResource(meant)}. Name it as: ${resource}`, { resource })
}

/** Asks again while locks may be missing, because a command would take a missing lock for a free one. */
export async function findLocks(
  cluster: Cluster,
  filter: LockQueryFilter,
): Promise<readonly LockReport[]> {
  const until = performance.now() + RECOVERY_MS
  while (performance.now() < until) {
    const found = await whileGranting(cluster, () => readWhole(cluster, filter))
    if (found !== undefined) return found
    await delay(100)
  }
  const sentence =
    'the nodes do not know all locks yet after a change of the cluster: see holdfast status'
  throw new ExitError(sentence, { exitCode: EXIT.unavailable })
}

/** `undefined` when locks may be missing. */
async function readWhole(
  cluster: Cluster,
  filter: LockQueryFilter,
): Promise<readonly LockReport[] | undefined> {
  const found: LockReport[] = []
  let isPartial = false
  const onPartial = (): void => {
    isPartial = true
  }
  for await (const lock of cluster.locks({ filter, onPartial })) {
    if (found.push(lock) === LOCKS_MAX) break
  }
  return isPartial ? undefined : found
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

/** Only rejects: with the trouble of the cluster, or when the query has its answer. */
async function rejectOnTrouble(cluster: Cluster, answered: AbortSignal): Promise<never> {
  for (;;) {
    await delay(LOOK_MS, undefined, { signal: answered })
    await assertGranting(cluster)
  }
}
