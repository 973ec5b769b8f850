import type { Cluster, SessionReport } from '@holdfast/client'
import { visible } from '@holdfast/session'
import { EXIT } from '../io/exit-code.ts'
import { formatMillis, formatTable } from '../io/table.ts'
import { type Paint, type Terminal, toJson } from '../io/terminal.ts'
import { wordsOfTrouble } from '../io/trouble.ts'
import { findSessions } from './find-sessions.ts'

/** Shows the sessions of the cluster. Resolves with the exit code: 69 when some may be missing. */
export async function sessions(cluster: Cluster, terminal: Terminal): Promise<number> {
  const { trouble } = await cluster.status()
  const found = await findSessions(cluster)
  terminal.print(
    terminal.json ? toJson({ sessions: found }) : formatSessions(found, terminal.paint),
  )
  if (trouble === undefined) return EXIT.ok
  terminal.tell(`only the sessions of ${cluster.node} are known now: ${wordsOfTrouble(trouble)}`, {
    event: 'partial',
  })
  return EXIT.unavailable
}

export function formatSessions(found: readonly SessionReport[], paint: Paint): string {
  const headings = ['SESSION', 'PROGRAM', 'HOST', 'PID', 'FROM', 'OPEN', 'SILENT', 'HOLDS', 'WAITS']
  const rows = found.map(({ node, session, program, forMs, silentMs, held, waiting }) => [
    `${node}/${session}`,
    visible(program.name),
    visible(program.host ?? ''),
    String(program.pid ?? ''),
    visible(program.from ?? ''),
    formatMillis(forMs),
    formatMillis(silentMs),
    String(held),
    String(waiting),
  ])
  return formatTable(headings, rows, paint.bold)
}
