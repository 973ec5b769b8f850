/** Finds the sessions of the locks in a report, and adds the names of their programs to the report. */

import type { NodeName } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { LockName, LockReport, Program } from '@holdfast/session'
import type { SessionNumber } from '../model/inputs.ts'
import { SESSIONS_PER_MESSAGE } from '../peers/questions.ts'

/** How many sessions of one report get the names of their programs. Locks of further sessions have none. */
const NAMED_MAX = 1_000

interface Portion {
  readonly node: NodeName
  readonly sessions: SessionNumber[]
}

/** The sessions in a report, batched by node so that each batch fits in one request. */
export function portionsOf(locks: readonly LockReport[]): readonly Portion[] {
  const seen = new Set<string>()
  const newest = new Map<NodeName, Portion>()
  const portions: Portion[] = []
  for (const lock of locks) {
    for (const { node, session } of [lock, ...(lock.blockedBy ?? []), ...(lock.blocks ?? [])]) {
      if (seen.size >= NAMED_MAX || seen.has(`${node}/${session}`)) continue
      seen.add(`${node}/${session}`)
      let portion = newest.get(node)
      if (portion === undefined || portion.sessions.length === SESSIONS_PER_MESSAGE) {
        portion = { node, sessions: [] }
        newest.set(node, portion)
        portions.push(portion)
      }
      portion.sessions.push(Number(session))
    }
  }
  return portions
}

export function withPrograms(
  lock: LockReport,
  programs: ReadonlyMap<string, Pick<LockName, 'program' | 'sessionId'>>,
): LockReport {
  const named = <Lock extends LockName | LockReport>(one: Lock): Lock => {
    return { ...one, ...programs.get(`${one.node}/${one.session}`) }
  }
  const { blockedBy, blocks } = lock
  return defined<LockReport>({
    ...named(lock),
    blockedBy: blockedBy?.map(named),
    blocks: blocks?.map(named),
  })
}

/** Copies only the known fields of a program. A later release may have sent more. */
export function knownFieldsOf({ name, host, pid, from, user, tokenId }: Program): Program {
  return defined<Program>({ name, host, pid, from, user, tokenId })
}
