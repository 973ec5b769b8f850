/** How long the event loop of a node with many names stalls during a view change. */

import getPort from 'get-port'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startChild } from '../sides/start-child.ts'

export const BOUND_MS = 20

export const eventLoopRows: readonly Row[] = [
  {
    name: 'view-change',
    what: 'turns of the event loop while a view is installed with a million names, 99.9th percentile',
    against: `${BOUND_MS} ms`,
    atMost: 1,
    measure,
  },
]

async function measure({ many }: MeasureOptions): Promise<Finding> {
  await using host = startChild('host', many)
  const address = await host.receive()
  await using _joiner = startChild('joiner', await getPort(), address)
  host.send('measure')
  const { p999, longest } = JSON.parse(await host.receive()) as Record<'p999' | 'longest', number>
  const names = many.toLocaleString('en')
  const detail = `${p999.toFixed(1)} ms, the longest ${longest.toFixed(1)} ms, at ${names}`
  return { ratio: p999 / BOUND_MS, detail }
}
