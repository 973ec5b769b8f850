/** A full semaphore behind a relay that delays each direction by 1 ms, compared with `redis-semaphore`. */
import { type Side, timeSides } from '../measure/baselines.ts'
import { quantile, withNote } from '../measure/compare.ts'
import { SLOTS } from '../measure/lanes.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startRedis } from '../peers/redis.ts'
import { startDaemons } from '../sides/daemons.ts'
import { startChild } from '../sides/start-child.ts'
import { rates, startClients } from './sides.ts'

const CALLERS = 200
const DELAY_MS = 1

export const semaphoreRows: readonly Row[] = [1, 8, 50, CALLERS].map((connections) => ({
  name: `semaphore-${connections}`,
  what: `${SLOTS} slots, ${CALLERS} callers, ${CALLERS / connections} to a connection: jobs per second`,
  against: 'redis-semaphore',
  atLeast: connections <= 8 ? 0.9 : 0.45,
  measure: (options) => measure(connections, options),
}))

async function measure(connections: number, options: MeasureOptions): Promise<Finding> {
  const callers = { inFlight: CALLERS, connections }
  const transport = options.transport === 'ws' ? 'ws' : 'tcp'
  const holdfast: Side = async (parts) => {
    const { addresses } = parts.use(await startDaemons({ transport }))
    const ports = await relayed(
      parts,
      addresses.map((address) => new URL(address).port),
    )
    // A client that follows the nodes' own addresses would bypass the relay.
    const clients = { ...callers, system: 'holdfast-semaphore', follow: false } as const
    return startClients(
      parts,
      clients,
      ports.map((port) => `${transport}://127.0.0.1:${port}`),
    )
  }
  const redis: Side = async (parts) => {
    const ports = await relayed(parts, [parts.use(await startRedis()).port])
    return startClients(parts, { ...callers, system: 'redis-semaphore' }, ports)
  }
  const timings = await timeSides([holdfast, redis], { load: 'jobs', forMs: options.forMs })
  const waits = timings.map(({ times }) => quantile(times, 0.99).toFixed(0)).join(' and ')
  const finding = withNote(rates(...timings), `p99 of the wait ${waits} ms`)
  return { ...finding, cells: { ...finding.cells, 'p99 of the wait': `${waits} ms` } }
}

/** The relay's port for each of the ports. */
function relayed(
  parts: AsyncDisposableStack,
  ports: readonly (string | number)[],
): Promise<readonly string[]> {
  const relay = parts.use(startChild('delaying-relay', DELAY_MS, ...ports))
  return Promise.all(ports.map(() => relay.receive()))
}
