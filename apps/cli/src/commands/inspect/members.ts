import type { Cluster, NodeStatus } from '@holdfast/client'
import { EXIT } from '../../io/exit-code.ts'
import { formatStatus } from '../../io/format-status.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'

/** Shows the members of the cluster. Resolves with the exit code: 69 while nothing is granted. */
export async function members(cluster: Cluster, terminal: Terminal): Promise<number> {
  const status = await cluster.status()
  terminal.print(terminal.json ? toJson(status) : formatStatus(status, terminal.paint))
  return isGranting(status) || status.state === 'leaving' ? EXIT.ok : EXIT.unavailable
}

/** False when the node that was asked has trouble, or when all members are drained. */
export function isGranting({ trouble, members: all }: NodeStatus): boolean {
  const isDrained = all.length > 0 && all.every(({ state }) => state === 'drained')
  return trouble === undefined && !isDrained
}
