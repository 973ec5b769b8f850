/** Finds the sessions of the locks in a report, and adds the names of their programs to the report. */

import { taskLimits } from '@holdfast/lock-engine/internal'
import type { NodeName } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { LockName, LockReport, Program } from '@holdfast/session/internal'
import type { SessionNumber } from '../model/inputs.ts'
import { SESSIONS_PER_MESSAGE, type WaitingLock } from '../peers/admin-rpc.ts'

/** How many sessions of one report get the names of their programs. Locks of further sessions have none. */
const NAMED_MAX = 1_000

interface Batch {
  readonly node: NodeName
  readonly sessions: SessionNumber[]
  readonly waits?: readonly WaitingLock[]
}

/** The sessions in a report, batched by node so that each batch fits in one request. */
export function batchesOf(locks: readonly LockReport[]): readonly Batch[] {
  const seen = new Set<string>()
  const newest = new Map<NodeName, Batch>()
  const batches: Batch[] = []
  for (const lock of locks) {
    for (const { node, session } of [lock, ...(lock.blockedBy ?? []), ...(lock.blocks ?? [])]) {
      if (seen.size >= NAMED_MAX || seen.has(`${node}/${session}`)) continue
      seen.add(`${node}/${session}`)
      let batch = newest.get(node)
      if (batch === undefined || batch.sessions.length === SESSIONS_PER_MESSAGE) {
        batch = { node, sessions: [] }
        newest.set(node, batch)
        batches.push(batch)
      }
      batch.sessions.push(Number(session))
    }
  }
  return batches
}

/** The waiting locks in a report, batched likewise. */
export function* waitBatchesOf(locks: readonly LockReport[]): Iterable<Batch> {
  const waiting = locks.filter(({ queue }) => queue !== 'granted')
  for (const [node, some] of Map.groupBy(waiting, (lock) => lock.node)) {
    const waits = some.map(({ session, lock }) => ({ session: Number(session), lock }))
    while (waits.length > 0)
      yield { node, sessions: [], waits: waits.splice(0, taskLimits.perMessageMax) }
  }
}

export function withPrograms(
  lock: LockReport,
  programs: ReadonlyMap<string, Pick<LockName, 'program' | 'sessionId'>>,
  taskHolds: ReadonlyMap<string, readonly number[] | undefined>,
): LockReport {
  const named = <Lock extends LockName | LockReport>(one: Lock): Lock => {
    return { ...one, ...programs.get(`${one.node}/${one.session}`) }
  }
  const { blockedBy, blocks } = lock
  const holds = taskHolds.get(`${lock.node}/${lock.session}#${lock.lock}`) ?? []
  return defined<LockReport>({
    ...named(lock),
    taskHolds: holds.length > 0 ? holds : undefined,
    blockedBy: blockedBy?.map(named),
    blocks: blocks?.map(named),
  })
}

/** Copies only the known fields of a program. A later release may have sent more. */
export function knownFieldsOf({ name, host, pid, from, user, tokenId }: Program): Program {
  return defined<Program>({ name, host, pid, from, user, tokenId })
}
