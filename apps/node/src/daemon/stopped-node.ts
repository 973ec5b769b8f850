import { randomBytes } from 'node:crypto'
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { foundingTime } from '@holdfast/driver/internal'
import { foundAnew } from '@holdfast/membership'
import { openRecordStore } from '../host/record-store.ts'
import { NodeError } from '../options/errors.ts'

/** The data directory of a stopped node. The node cannot start until this object is disposed. */
export interface StoppedNode extends AsyncDisposable {
  readonly cluster: string
  readonly name: string
  /** The epoch of the newest view on its disk. */
  readonly epoch: number
  readonly voters: readonly string[]
  /**
   * Forces a new cluster with this node as its only voter. It replaces the old cluster at the node's next
   * start.
   */
  foundAnew(): Promise<void>
}

/**
 * Opens the data directory. Rejects with `NodeError` `store-unusable` if it belongs to no node, the node is
 * running, or its record is corrupt.
 */
export async function openStoppedNode(dataDir: string): Promise<StoppedNode> {
  // Opening the record store would create the directory, which must not happen for a mistyped path.
  await access(join(dataDir, 'record')).catch((cause: unknown) => {
    throw unusable(`${dataDir} is not the data folder of a node`, cause)
  })
  const store = await openRecordStore(dataDir)
  const clusterId = randomBytes(16).toString('hex')
  const result = foundAnew({ record: store.value, clusterId, founded: foundingTime() })
  if (result.kind === 'refused') {
    await store.close()
    throw unusable(`${dataDir}: ${result.reason}`)
  }
  const { record, before } = result
  return {
    cluster: record.cluster,
    name: record.node,
    epoch: before.epoch,
    voters: before.voters.map(({ node }) => node),
    foundAnew: () => store.write(record),
    [Symbol.asyncDispose]: () => store.close(),
  }
}

function unusable(detail: string, cause?: unknown): NodeError {
  return new NodeError(detail, { code: 'store-unusable', cause })
}
