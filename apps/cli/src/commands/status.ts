import { hostname } from 'node:os'
import type { Cluster, NodeStatus } from '@holdfast/client'
import { EXIT } from '../io/exit-code.ts'
import { adviceOf } from '../io/format-status.ts'
import { type Paint, type Terminal, toJson } from '../io/terminal.ts'
import { isGranting } from './members.ts'

interface Use {
  /** How many programs are connected, without this command. Some have a second session, for backups of their locks. */
  readonly programs: number
  readonly held: number
  readonly waiting: number
}

/**
 * Tells whether all is well, and gives advice otherwise. Resolves with the exit code: 69 while nothing is
 * granted.
 */
export async function status(cluster: Cluster, terminal: Terminal): Promise<number> {
  const known = await cluster.status()
  // A node that grants nothing knows only its own sessions.
  const use = known.trouble === undefined ? await useOf(cluster) : undefined
  terminal.print(terminal.json ? toJson({ ...known, use }) : inWords(known, use, terminal.paint))
  return isGranting(known) ? EXIT.ok : EXIT.unavailable
}

async function useOf(cluster: Cluster): Promise<Use> {
  const programs = new Set<string>()
  const use = { held: 0, waiting: 0 }
  for await (const { node, session, program, held, waiting } of cluster.sessions()) {
    const { host, pid } = program
    programs.add(pid === undefined ? `${node}/${session}` : `${host} ${pid}`)
    use.held += held
    use.waiting += waiting
  }
  programs.delete(`${hostname()} ${process.pid}`)
  return { programs: programs.size, ...use }
}

function inWords(known: NodeStatus, use: Use | undefined, paint: Paint): string {
  const advice = adviceOf(known, paint)
  const { members, votes } = known
  const heard = votes === undefined ? '' : `, ${votes.heard} of ${votes.total} votes heard`
  const lines = [
    ...(advice.length === 0 ? [paint.green('All is well.')] : advice),
    `Members: ${members.map(({ node }) => node).join(', ') || 'none'}${heard}.`,
  ]
  if (known.limitedUser) lines.push(`User ${known.limitedUser} sees only some locks and programs.`)
  if (use === undefined) return lines.join('\n')
  const { programs, held, waiting } = use
  lines.push(`Programs: ${programs}; locks held: ${held}, waited for: ${waiting}.`)
  if (waiting > 0) lines.push('See who waits, and for whom: holdfast watch, holdfast why NAME')
  return lines.join('\n')
}
