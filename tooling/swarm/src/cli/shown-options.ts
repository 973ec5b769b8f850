import type { SwarmOptions } from '../world/options.ts'

/** Formats the options of a world for people. */
export function showOptions(options: SwarmOptions): readonly string[] {
  const { timing, path, workload } = options
  const nodes = options.nodes.map(({ name, votes, witness, clockRate }) => {
    const kind = witness ? ' witness' : ''
    return `${name}: ${votes} votes${kind}, clock x${clockRate}`
  })
  const faultKinds = new Set(options.faults.map(({ name }) => name))
  return [
    `nodes      ${nodes.join('; ')}`,
    `genesis    ${options.genesis.map(({ node, votes }) => `${node}:${votes}`).join(' ')}, tie breaker ${options.tieBreaker ?? 'none'}`,
    ...(options.store ? [`store      ${JSON.stringify(options.store).replace(/"/g, '')}`] : []),
    `timing     ${JSON.stringify(timing).replace(/"/g, '')}`,
    `path       ${JSON.stringify(path).replace(/"/g, '')}, codec ${options.codec}, mixed releases ${options.mixed}`,
    `disk       ${JSON.stringify(options.disk).replace(/"/g, '')}, timers late ${options.timerLateMs} ms`,
    `tokens     from ${options.founded}, ${options.tokensPerView} a view; fence ${options.fencing}`,
    `clients    ${options.clients.length}, latency ${options.clientLatencyMs} ms, session leases differ ${options.leasesDiffer}`,
    `workload   ${JSON.stringify(workload).replace(/"/g, '')}`,
    options.schedule === undefined
      ? `faults     ${options.faults.length} of ${[...faultKinds].join(', ') || 'none'}`
      : `schedule   ${options.schedule}`,
  ]
}
