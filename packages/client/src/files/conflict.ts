/** Finds a lock of another owner that conflicts with a range. Takes no lock, so it disturbs nobody. */
import type { LockReport } from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { CallRefusedError, LockTimeoutError } from '../base/errors.ts'
import { type ResourceAddress, resourceOf } from '../base/name.ts'
import { abortable, type WaitOptions, withTimeout } from '../base/waiting.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { conflicts } from '../session/who-has.ts'
import { engineModes, lockedRangeOf, type Span } from './byte-range.ts'
import type { FileLockConflict } from './open-file.ts'

/** The pause before the client asks again, in ms. */
const PAUSE_MS = 20
/** Extra time for a healthy node to answer, in ms, as in `acquire`. */
const LAG_MS = 250

interface ConflictQuery {
  readonly resource: ResourceAddress
  readonly span: Span
  readonly owner: string
}

export async function findConflict(
  cluster: Pick<Cluster, 'locks'>,
  query: ConflictQuery,
  { timeoutMs = Infinity, ...limits }: WaitOptions,
): Promise<FileLockConflict | undefined> {
  const subject = { resource: resourceOf(query.resource), mode: engineModes[query.span.mode] }
  const late = (): Error => new LockTimeoutError(subject, 'no node could tell who has the range')
  return await withTimeout({ ...limits, timeoutMs: timeoutMs + LAG_MS }, late, async (signal) => {
    for (;;) {
      const holder = await abortable(ask(cluster, query), signal)
      if (holder !== 'later') return holder && conflictOf(holder)
      await abortable(delay(PAUSE_MS), signal)
    }
  })
}

/** The conflicting lock that starts first. `later`: the answer may lack locks. */
async function ask(
  cluster: Pick<Cluster, 'locks'>,
  { resource, span: { mode, start, end }, owner }: ConflictQuery,
): Promise<LockReport | undefined | 'later'> {
  const inTheWayOf = { mode: engineModes[mode], range: { start, end }, owner, anyOrder: true }
  let first: LockReport | undefined
  let isPartial = false
  const onPartial = (): void => {
    isPartial = true
  }
  try {
    for await (const lock of cluster.locks({ filter: { resource, inTheWayOf }, onPartial })) {
      const isEarlier = first === undefined || startOf(lock) < startOf(first)
      if (isEarlier && conflicts(lock, inTheWayOf)) first = lock
    }
  } catch (error) {
    if (CallRefusedError.is(error) && error.refusal === 'changed') return 'later'
    throw error
  }
  return first ?? (isPartial ? 'later' : undefined)
}

function startOf({ range }: LockReport): bigint {
  return range?.start ?? 0n
}

/** An ordinary lock on the name may have any mode. */
function conflictOf({ granted, range, owner, label, program }: LockReport): FileLockConflict {
  const mode = granted === 'PR' || granted === 'CR' ? 'read' : 'write'
  return { ...lockedRangeOf(mode, range), owner, label, program }
}
