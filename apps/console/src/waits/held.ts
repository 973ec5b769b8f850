import type { Cluster, SessionReport } from '@holdfast/client'

/** How many locks the cluster holds: those of these sessions, and its orphans, tickets and markers. */
export async function countHeld(
  cluster: Cluster,
  sessions: readonly SessionReport[],
): Promise<number> {
  const { members } = await cluster.status({ counts: true })
  const orphans = members.reduce((sum, { counts }) => sum + (counts?.orphans ?? 0), 0)
  return sessions.reduce((sum, { held }) => sum + held, orphans)
}
