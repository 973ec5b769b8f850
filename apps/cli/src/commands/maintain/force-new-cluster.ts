/**
 * `holdfast force-new-cluster`: disaster recovery after a permanent loss of quorum, like etcd's
 * `--force-new-cluster`.
 */
import { openStoppedNode, type StoppedNode } from '@holdfast/node/internal/daemon'
import { confirm } from '../../io/confirm.ts'
import { EXIT, ExitError } from '../../io/exit-code.ts'
import type { Terminal } from '../../io/terminal.ts'

export interface ForceNewClusterOptions {
  readonly dataDir: string
  /** True when the operator has confirmed it with a flag. */
  readonly yes: boolean
  readonly terminal: Terminal
}

/**
 * Bootstraps a new cluster from one node after most voters have lost their disks. Resolves with the exit
 * code.
 */
export async function forceNewCluster({
  dataDir,
  yes,
  terminal,
}: ForceNewClusterOptions): Promise<number> {
  await using node = await openNode(dataDir)
  const { cluster, name, epoch, voters } = node
  terminal.tell(risksOf(node), { cluster, node: name, epoch, voters })
  if (!yes) await confirm(terminal)
  await node.foundAnew()
  terminal.tell(
    `${name} is the only voter of the new cluster. Start it as usual; the others join it by themselves, with their ` +
      'old data folders or with empty ones',
    { founded: name },
  )
  return EXIT.ok
}

async function openNode(dataDir: string): Promise<StoppedNode> {
  try {
    return await openStoppedNode(dataDir)
  } catch (cause) {
    const detail = cause instanceof Error ? cause.message : String(cause)
    throw new ExitError(detail, { exitCode: EXIT.unavailable, cause })
  }
}

function risksOf({ cluster, name, epoch, voters }: StoppedNode): readonly string[] {
  const others = voters.filter((voter) => voter !== name)
  return [
    `${name} knows the cluster ${cluster} up to view ${epoch}, with the voters ${voters.join(', ')}.`,
    'It will bootstrap a new one-node cluster. Held locks and all tickets are lost.',
    'Markers and persistent locks are as on this disk, which may lack recent changes.',
    'Do this only when the disks of most voters are lost for good, and on one node only.',
    `As long as others (${others.join(', ') || 'none that it knows'}) run where they cannot reach ${name}, both clusters grant the same locks.`,
  ]
}
