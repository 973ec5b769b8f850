/** Finds and compares sessions for the commands of an operator. */
import type { Cluster, LockReport, SessionReport } from '@holdfast/client'

/** The open sessions. A session whose connection has ended is not among them, although its locks may stay for some seconds. */
export async function findSessions(cluster: Cluster): Promise<readonly SessionReport[]> {
  const found: SessionReport[] = []
  for await (const session of cluster.sessions()) found.push(session)
  return found
}

/** `n1/3`, as tables and commands name a session. */
export function sessionId({ node, session }: Pick<SessionReport, 'node' | 'session'>): string {
  return `${node}/${session}`
}

type OfProgram = Pick<LockReport, 'program'>

/** True when two locks or sessions are known to belong to one program. */
export function isSameProgram({ program: a }: OfProgram, { program: b }: OfProgram): boolean {
  return a?.pid !== undefined && a.pid === b?.pid && a.host === b.host && a.name === b.name
}

/** True when the programs are known to differ. Each start of a node gives out the same session numbers again. */
export function isOtherProgram({ program: a }: OfProgram, { program: b }: OfProgram): boolean {
  if (a === undefined || b === undefined) return false
  return a.pid !== b.pid || a.host !== b.host || a.name !== b.name
}
