/** The sides that several rows share, and the figures that rows make of their timings. */
import { type Client, type Side, timeSides, type WarmTiming } from '../measure/baselines.ts'
import { compared, inMs, median, perSecond, thousands, withNote } from '../measure/compare.ts'
import type { Finding, MeasureOptions } from '../measure/row.ts'
import { startPostgres } from '../peers/postgres.ts'
import { startRedis } from '../peers/redis.ts'
import type { Server } from '../peers/server.ts'
import { startDaemons } from '../sides/daemons.ts'
import { type ClientSpec, startClient } from '../sides/start-client.ts'

/** The clients of a side: a `ClientSpec` for each of the processes, whose servers are yet to start. */
export interface Clients extends Omit<ClientSpec, 'addresses' | 'index'> {
  readonly processes?: number
}

export async function startClients(
  parts: AsyncDisposableStack,
  { processes = 1, ...spec }: Clients,
  addresses: ClientSpec['addresses'],
): Promise<readonly Client[]> {
  const start = async (_: unknown, index: number): Promise<Client> =>
    parts.use(await startClient({ ...spec, addresses, index }))
  const starts = Array.from({ length: processes }, start)
  // If one fails, `parts` must still end the others.
  await Promise.allSettled(starts)
  return await Promise.all(starts)
}

export function onServer(start: () => Promise<Server>, clients: Clients): Side {
  return async (parts) => startClients(parts, clients, [parts.use(await start()).port])
}

export function onRedis(clients: Partial<Clients>): Side {
  return onServer(startRedis, { system: 'redis', ...clients })
}

export function onPostgres(clients: Clients): Side {
  const { processes = 1, connections = 1 } = clients
  return onServer(() => startPostgres(100 + processes * connections), clients)
}

/** A session holds an advisory lock, so each call in flight has a connection. */
export function advisoryLocks(clients: Partial<Clients>): Side {
  return onPostgres({ system: 'advisory', connections: clients.inFlight ?? 1, ...clients })
}

/** The connections start at the first `nodes` of three daemons. */
export function onDaemons(
  options: Parameters<typeof startDaemons>[0],
  clients: Partial<Clients>,
  nodes = 3,
): Side {
  return async (parts) => {
    const { addresses } = parts.use(await startDaemons(options))
    return startClients(parts, { system: 'holdfast', ...clients }, addresses.slice(0, nodes))
  }
}

export async function compareRates(
  ours: Side,
  theirs: Side,
  { forMs }: MeasureOptions,
): Promise<Finding> {
  return rates(...(await timeSides([ours, theirs], { load: 'pairs', forMs })))
}

/** The warm rates, with those of the first round beside them. */
export function rates(ours: WarmTiming, theirs: WarmTiming): Finding {
  const rateOf = ({ count, ms }: WarmTiming['first']): number => (1_000 * count) / ms
  const { ratio, detail, cells } = perSecond(compared(rateOf(ours), rateOf(theirs)))
  const first = compared(rateOf(ours.first), rateOf(theirs.first))
  const cold = `${thousands(first.ours)}/s, ratio ${first.ratio.toFixed(2)}`
  const cpu = [ours, theirs].map(({ cpuUs, count }) => `${thousands(cpuUs / count)} µs`).join(', ')
  const finding = { ratio, detail, cells: { ...cells, cold } }
  return withWarmUp(withNote(finding, `cold ${cold}; CPU time ${cpu}`), ours, theirs)
}

export function medianTimes(ours: WarmTiming, theirs: WarmTiming, digits = 3): Finding {
  if (ours.times.length === 0 || theirs.times.length === 0)
    throw new Error('a round was too short for a single figure: raise --seconds')
  return withWarmUp(inMs(compared(median(ours.times), median(theirs.times)), digits), ours, theirs)
}

/** Says how warm the sides were while they were timed. */
export function withWarmUp(finding: Finding, ...sides: readonly WarmTiming[]): Finding {
  const seconds = sides.map(({ warmUpMs }) => `${Math.round(warmUpMs / 1_000)} s`)
  const shares = sides.map(({ v8Us, cpuUs }) => `${Math.round((100 * v8Us) / cpuUs)} %`)
  const note = `warm-up ${seconds.join(', ')}; V8's threads ${shares.join(', ')}`
  return withNote(
    finding,
    sides.every(({ isSettled }) => isSettled) ? note : `${note}; NOT SETTLED`,
  )
}
