/** How long the event loop of a node with many names stalls during a view change. */

import getPort from 'get-port'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startSide } from '../sides/start-side.ts'

export const BOUND_MS = 20

export const turnRows: readonly Row[] = [
  {
    name: 'view-change',
    what: 'turns of the event loop while a view is installed with a million names, 99.9th percentile',
    against: `${BOUND_MS} ms`,
    atMost: 1,
    measure,
  },
]

async function measure({ many }: MeasureOptions): Promise<Finding> {
  await using host = startSide('host', many)
  const address = await host.hear()
  await using _joiner = startSide('joiner', await getPort(), address)
  host.say('measure')
  const { p999, longest } = JSON.parse(await host.hear()) as Record<'p999' | 'longest', number>
  const names = many.toLocaleString('en')
  const detail = `${p999.toFixed(1)} ms, the longest ${longest.toFixed(1)} ms, at ${names}`
  return { ratio: p999 / BOUND_MS, detail }
}
