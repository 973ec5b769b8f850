/** Loads the node's code on demand: a program whose node runs in a worker thread does not need it. */

import { plainOptions } from '@holdfast/primitives/internal'
import { OF_NODE } from '../options/option-names.ts'
import type { NodeOptions, StoreNodeOptions } from '../options/options.ts'
import type { Node } from './node.ts'

/**
 * Starts a node. Resolves when it listens. The node may have to wait for others before it can grant. Rejects
 * with `NodeError`: `bad-options`, `store-unusable`, `listen-failed`.
 */
export async function createNode(given: NodeOptions | StoreNodeOptions): Promise<Node> {
  // The caller may change the object for its next node.
  const options = plainOptions(given, OF_NODE)
  const { createDaemonNode } = await import('./create-node.ts')
  return await createDaemonNode(options, {})
}
