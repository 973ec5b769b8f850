import { checkNodeVersion } from '@holdfast/primitives/internal'
import { connectOptions } from '../options/option-names.ts'
import type { NodeOptions, StoreNodeOptions } from '../options/options.ts'
import type { LocalNode } from '../run/node.ts'

/** Starts a node in a worker thread where one can serve, and else on this event loop. */
export async function startNode(
  options: NodeOptions | StoreNodeOptions,
  thread: boolean,
): Promise<LocalNode> {
  checkNodeVersion(process.versions)
  if (!thread) return await startOnThisLoop(options)
  const { startThreadedNode } = await import('../thread/threaded-node.ts')
  const threaded = await startThreadedNode(options)
  if (typeof threaded !== 'string') return threaded
  const node = await startOnThisLoop(options)
  options.onEvent?.({ kind: 'no-thread', part: 'node', reason: threaded })
  // The program was right to count on a thread, and the event tells that there is none.
  const connect = node.connect.bind(node)
  node.connect = (given = {}) => connect({ ...connectOptions(given), mayBlockMs: 0 })
  return node
}

async function startOnThisLoop(options: NodeOptions | StoreNodeOptions): Promise<LocalNode> {
  const { createDaemonNode } = await import('../run/create-node.ts')
  const { publishDeathAtExit } = await import('../thread/exit-thread.ts')
  const node = await createDaemonNode(options)
  if (options.store !== undefined) publishDeathAtExit(node, options.store)
  return node
}
