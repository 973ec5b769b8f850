import { randomBytes } from 'node:crypto'
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { foundingTime } from '@holdfast/driver/internal'
import { foundAnew } from '@holdfast/membership'
import { openRecordStore } from '../host/record-store.ts'
import { NodeError } from '../options/errors.ts'

/** The data folder of a node that does not run. The node cannot start until this object is closed. */
export interface StoppedNode extends AsyncDisposable {
  readonly cluster: string
  readonly name: string
  /** The epoch of the newest view on its disk. */
  readonly epoch: number
  readonly voters: readonly string[]
  /** Makes the node the only voter of a new cluster, which replaces the old one at the node's next start. */
  foundAnew(): Promise<void>
}

/**
 * Opens the data folder. Rejects with `NodeError` `store-unusable` when there is no such node, when it runs, or
 * when its record is damaged.
 */
export async function openStoppedNode(dataDir: string): Promise<StoppedNode> {
  // A record store would create its folder, which must not happen for a mistyped name.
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
