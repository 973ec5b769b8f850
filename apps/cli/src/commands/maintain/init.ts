/** `holdfast init`: lets a node without peers create its cluster, like `cockroach init`. */
import { CallRefusedError, type Cluster } from '@holdfast/client'
import { EXIT, usageError } from '../../io/exit-code.ts'
import type { Terminal } from '../../io/terminal.ts'
import { awaitMembers } from '../../io/trouble.ts'

export async function init(cluster: Cluster, terminal: Terminal): Promise<number> {
  await cluster.order('init').catch((error: unknown) => {
    throw CallRefusedError.is(error) ? usageError(error.message, { cause: error }) : error
  })
  // An existing cluster may still find the node during its bootstrap wait.
  const members = (await awaitMembers(cluster)).map(({ node }) => node)
  terminal.tell(`the cluster runs on ${members.join(', ')}; others need --join`, { members })
  return EXIT.ok
}
