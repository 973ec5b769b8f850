import { CallRefusedError, type Cluster } from '@holdfast/client'
import { usageError } from '../../io/exit-code.ts'
import { adviceOf } from '../../io/format-status.ts'
import type { Terminal } from '../../io/terminal.ts'
import { assertGranting } from '../../io/trouble.ts'

/** After this long the operator is told why the admin command is still pending, in ms. */
const SLOW_MS = 4_000

/** Sends an admin command to the cluster. A refusal from a healthy cluster is a usage error. */
export async function runAdminCommand(
  cluster: Cluster,
  order: string,
  terminal: Terminal,
): Promise<void> {
  const slow = setTimeout(
    () => void reportWhySlow(cluster, terminal).catch(() => undefined),
    SLOW_MS,
  )
  try {
    await cluster.order(order)
  } catch (error) {
    if (!CallRefusedError.is(error)) throw error
    await assertGranting(cluster, error.message)
    throw usageError(error.message, { cause: error })
  } finally {
    clearTimeout(slow)
  }
}

async function reportWhySlow(cluster: Cluster, terminal: Terminal): Promise<void> {
  const status = await cluster.status()
  const isStuck = status.trouble !== undefined || status.unfenced !== undefined
  const advice = isStuck ? adviceOf(status, terminal.paint) : []
  const lines = ['the command waits until the last change of the cluster is complete', ...advice]
  terminal.tell(
    lines.flatMap((line) => line.split('\n')),
    { event: 'waiting' },
  )
}
