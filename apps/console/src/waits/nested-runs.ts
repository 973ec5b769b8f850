import type { Program, SessionReport } from '@holdfast/client'

/** The sessions of each `holdfast run` inside of this program, at any depth. Such a run is named `backup.sh under run 412`. */
export function runsInside(
  outer: Program,
  sessions: readonly SessionReport[],
): readonly SessionReport[] {
  const found = new Set<SessionReport>()
  const pids = new Set([outer.pid])
  // The loop also visits the pids that it adds.
  for (const pid of pids) {
    for (const session of sessions) {
      const { host, name } = session.program
      if (host !== outer.host || !name.endsWith(` under run ${pid}`)) continue
      found.add(session)
      pids.add(session.program.pid)
    }
  }
  return [...found]
}
