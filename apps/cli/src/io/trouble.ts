/** Tells an operator why nothing is granted, and what helps. */
import type { Cluster, NodeStatus } from '@holdfast/client'
import { EXIT, ExitError } from './exit-code.ts'

export function wordsOfTrouble({ why, help }: NonNullable<NodeStatus['trouble']>): string {
  return `${why}; to help: ${help}`
}

/** Throws `ExitError` while the node that is asked grants nothing. `lead` begins its sentence. */
export async function assertActing(
  cluster: Cluster,
  lead = 'nothing is granted now',
): Promise<void> {
  const { trouble } = await cluster.status()
  if (trouble === undefined) return
  throw new ExitError(`${lead}: ${wordsOfTrouble(trouble)}`, { exitCode: EXIT.unavailable })
}
