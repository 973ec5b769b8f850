/**
 * Refuses a `sessionTimeoutMs` that the cluster cannot honour. Only a program's first connection asks, so that a later
 * change of the timing fails no running program.
 */
import type { Millis } from '@holdfast/primitives'
import { abortable } from '../base/waiting.ts'
import { NamedLockspace } from '../lockspace/lockspace.ts'
import type { Cluster } from './cluster.ts'

/** A status names its timing by one of these profiles, and by the fields that differ. */
export const LEASE_MS_OF_PROFILE: Readonly<Record<string, Millis>> = {
  default: 3_000,
  fast: 1_000,
  wan: 10_000,
}

/** How long the check waits for a node that has no view yet, or does not answer. Without one it lets the value pass. */
const ANSWER_MS = 1_000

/** The length of a session's lease without the cluster's session timeout, and with it. */
export async function leaseRangeOf(
  cluster: Cluster,
): Promise<{ leastMs: Millis; mostMs: Millis } | undefined> {
  const signal = AbortSignal.timeout(ANSWER_MS)
  const asking = cluster.ready(signal).then(() => abortable(cluster.status(), signal))
  const { timing = '' } = await asking.catch(() => ({ timing: undefined }))
  const field = (name: string): Millis | undefined =>
    Number(new RegExp(` ${name}=(\\S+)`).exec(timing)?.[1]) || undefined
  const leaseMs = field('promiseMs') ?? LEASE_MS_OF_PROFILE[timing.split(' ')[0] ?? '']
  if (leaseMs === undefined) return undefined
  const session = NamedLockspace.contextOf(cluster.lockspace('-'))?.manager.present
  const idleMs = session?.opened.leaseMs ?? Infinity
  const leastMs = Math.min(idleMs, leaseMs)
  const mostMs = Math.min(idleMs, Math.max(leastMs, field('sessionTimeoutMs') ?? 0))
  return { leastMs, mostMs }
}

/** Rejects with `TypeError`, after it has closed the cluster. */
export async function checkSessionTimeout(cluster: Cluster, askedMs: Millis = 0): Promise<Cluster> {
  const range = askedMs === 0 ? undefined : await leaseRangeOf(cluster)
  if (range === undefined) return cluster
  const { leastMs, mostMs } = range
  if (askedMs >= leastMs && askedMs <= mostMs) return cluster
  await cluster.close()
  const advice =
    askedMs > mostMs
      ? `above this cluster's ${mostMs} ms: lower it, or raise that with \`holdfast timing\``
      : `below this cluster's lease of ${leastMs} ms: raise it, or give 0 for the lease alone`
  throw new TypeError(`sessionTimeoutMs: ${askedMs} is ${advice}`)
}
