import { hostname } from 'node:os'
import type { Cluster, SessionReport } from '@holdfast/client'
import { busiestFirst, nameOfSession } from '@holdfast/console/internal'
import { visible } from '@holdfast/session/internal'
import { EXIT } from '../../io/exit-code.ts'
import { type Column, cutTable, fitTable } from '../../io/fit-table.ts'
import { formatMillis } from '../../io/table.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { describeTrouble } from '../../io/trouble.ts'
import { readSessions } from '../queries/find-sessions.ts'

/** Shows the sessions of the cluster. Resolves with the exit code: 69 when some may be missing. */
export async function sessions(cluster: Cluster, terminal: Terminal): Promise<number> {
  const { trouble } = await cluster.status()
  const { known: found, isPartial } = await readSessions(cluster)
  if (terminal.json) terminal.print(toJson({ sessions: found }))
  else {
    // The last line of the screen is for the prompt.
    const lines = terminal.screen.lines - 1
    terminal.print(cutTable(sessionTable(found, terminal), lines, moreSessions).join('\n'))
  }
  if (trouble === undefined && !isPartial) return EXIT.ok
  const sentence =
    trouble === undefined
      ? 'a member does not answer, so sessions may be missing: ask again'
      : `only the sessions of ${cluster.node} are known now: ${describeTrouble(trouble)}`
  terminal.tell(sentence, { event: 'partial' })
  return EXIT.unavailable
}

export function sessionTable(
  found: readonly SessionReport[],
  terminal: Pick<Terminal, 'screen' | 'paint'>,
): readonly string[] {
  return fitTable(COLUMNS, busiestFirst(found), terminal)
}

export function moreSessions(count: number): string {
  return `${count} more sessions: holdfast sessions --wide`
}

const COLUMNS: readonly Column<SessionReport>[] = [
  { heading: 'SESSION', cell: nameOfSession },
  { heading: 'NODE', cell: ({ node }) => node, turn: 2.5, widthMin: 8, keepsEnd: true },
  { heading: 'PROGRAM', cell: programOf, turn: 4, widthMin: 10, keepsEnd: true },
  {
    heading: 'HOST',
    cell: ({ program }) => visible(program.host ?? ''),
    turn: 3,
    widthMin: 14,
    keepsEnd: true,
  },
  { heading: 'USER', cell: ({ program }) => visible(program.user ?? ''), turn: 7, widthMin: 10 },
  { heading: 'TOKEN ID', cell: tokenOf },
  { heading: 'PID', cell: ({ program }) => String(program.pid ?? ''), turn: 6 },
  { heading: 'FROM', cell: ({ program }) => visible(program.from ?? ''), turn: 1 },
  { heading: 'OPEN', cell: ({ forMs }) => formatMillis(forMs), turn: 2 },
  { heading: 'SILENT', cell: ({ silentMs }) => formatMillis(silentMs), turn: 5 },
  { heading: 'HOLDS', cell: ({ held }) => String(held) },
  { heading: 'WAITS', cell: ({ waiting }) => String(waiting) },
]

function tokenOf({ program, isTokenRemoved }: SessionReport): string {
  return [visible(program.tokenId ?? ''), isTokenRemoved ? '(removed)' : ''].join(' ').trim()
}

function programOf({ program: { name, host, pid }, held, waiting }: SessionReport): string {
  const isOwn = pid === process.pid && host === hostname() && held + waiting === 0
  return isOwn ? '(this command)' : visible(name)
}
