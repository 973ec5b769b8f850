/** Explains to an operator why the cluster is unavailable, and how to fix it. */
import type { Cluster, NodeStatus } from '@holdfast/client'
import { EXIT, ExitError } from './exit-code.ts'
import { delay } from './timer.ts'

/** How long a command waits for the first view, in ms. A new cluster may wait 10 s before it agrees on one. */
const FIRST_VIEW_MS = 15_000

export function describeTrouble({ why, help }: NonNullable<NodeStatus['trouble']>): string {
  return `${why}; to help: ${help}`
}

/** Throws `ExitError` if the queried node cannot grant locks. `lead` prefixes the message. */
export async function assertGranting(
  cluster: Cluster,
  lead = 'nothing is granted now',
): Promise<void> {
  const { trouble } = await cluster.status()
  if (trouble === undefined) return
  throw new ExitError(`${lead}: ${describeTrouble(trouble)}`, { exitCode: EXIT.unavailable })
}

/** The members of the cluster. A node that has just started knows none, so this function waits for its first view. */
export async function awaitMembers(
  cluster: Cluster,
  signal?: AbortSignal,
): Promise<NodeStatus['members']> {
  const until = performance.now() + FIRST_VIEW_MS
  for (;;) {
    const { node, members, trouble } = await cluster.status()
    if (members.length > 0) return members
    if (performance.now() >= until) {
      const why = trouble === undefined ? 'see holdfast status' : describeTrouble(trouble)
      throw new ExitError(`${node} knows no members yet: ${why}`, { exitCode: EXIT.unavailable })
    }
    await delay(100, signal)
  }
}
