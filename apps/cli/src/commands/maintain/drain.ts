import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster } from '@holdfast/client'
import { EXIT } from '../../io/exit-code.ts'
import type { Terminal } from '../../io/terminal.ts'
import { assertGranting } from '../../io/trouble.ts'
import { sessionsIfKnown } from '../queries/find-sessions.ts'
import { runAdminCommand } from './admin-command.ts'

/**
 * Keeps new work from a node, and waits until no program has a lock there. If the operator ends the command
 * earlier, the node stays drained.
 */
export async function drain(cluster: Cluster, node: string, terminal: Terminal): Promise<number> {
  await runAdminCommand(cluster, `drain ${node}`, terminal)
  terminal.tell(`${node} takes no new locks; to undo that: holdfast resume ${node}`, { node })
  let before = 0
  for (;;) {
    const held = await heldAt(cluster, node)
    // A node without a majority knows only its own sessions.
    await assertGranting(cluster, `the locks at ${node} are not known now`)
    if (held === 0) break
    if (held !== undefined && held !== before) {
      terminal.tell(`waiting for ${held} locks that are held there: holdfast sessions`, { held })
    }
    before = held ?? before
    await delay(500)
  }
  terminal.tell(`no program holds a lock at ${node}: restart it now`, { event: 'drained' })
  return EXIT.ok
}

/** `undefined` while a member does not answer. */
async function heldAt(cluster: Cluster, node: string): Promise<number | undefined> {
  const sessions = await sessionsIfKnown(cluster)
  return sessions?.filter((one) => one.node === node).reduce((sum, { held }) => sum + held, 0)
}
