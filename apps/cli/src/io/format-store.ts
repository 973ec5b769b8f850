import type { NodeStatus } from '@holdfast/client'
import { wrap } from './fit-text.ts'
import { formatMillis } from './table.ts'
import type { Paint } from './terminal.ts'

/** The store and the age of its last write. Empty for a cluster with voters. */
export function storeLines({ store }: NodeStatus): readonly string[] {
  if (store === undefined) return []
  const { name, writeAgeMs } = store
  const age =
    writeAgeMs === undefined ? 'no write known yet' : `last written ${formatMillis(writeAgeMs)} ago`
  return wrap(`Store: ${name}, ${age}.`, { columns: 80 })
}

/** What is wrong with a cluster on a store, while the node still grants. */
export function adviceOnStore({ node, store }: NodeStatus, paint: Paint): readonly string[] {
  if (store === undefined) return []
  const { failure, writeAgeMs = 0, outageMs, waitsFor = [], waitMs = 0 } = store
  const lines =
    failure === undefined ? [] : [`${paint.yellow(`${node} cannot use the store:`)} ${failure}.`]
  if (writeAgeMs > Math.min(outageMs / 2, LATE_MS)) {
    const leftMs = Math.max(0, outageMs - writeAgeMs)
    lines.push(
      paint.yellow(`No member writes to the store. All locks end in ${formatMillis(leftMs)}.`),
    )
  }
  if (waitsFor.length > 0) {
    lines.push(
      paint.yellow(`The cluster waits for ${waitsFor.join(', ')}.`),
      `Their locks may still hold, and are free in ${formatMillis(waitMs)}.`,
    )
    if (waitMs > LATE_MS) lines.push('If they are dead, holdfast declare-dead ends the wait.')
  }
  return lines
}

/** By then three keepalive writes have been missed. */
const LATE_MS = 7_000
