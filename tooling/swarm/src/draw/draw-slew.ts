import { TIMING_DEFAULT } from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'
import { SLEW, type SwarmOptions } from '../world/options.ts'

/**
 * In a fifth of the worlds, one machine's clock slews at chrony's limit, with the default drift bound `rho`.
 * That machine runs a node, or clients. All other clocks are 1 % off in the other direction.
 */
export function withSlew(options: SwarmOptions, hasPrograms: boolean): SwarmOptions {
  const random = createRandom(`${options.seed}/slew`)
  if (!random.chance(1, 5)) return options
  const sign = random.pick([-1, 1])
  const [slewed, usual] = [1 + sign * SLEW, 1 - sign * 0.01]
  const node = random.chance(1, 2) ? random.pick(options.nodes) : undefined
  // Programs run on virtual time. So when their machine slews, the nodes get the inverse rate.
  const ofNodes = hasPrograms && node === undefined ? usual / slewed : usual
  return {
    ...options,
    timing: { ...options.timing, rho: TIMING_DEFAULT.rho },
    nodes: options.nodes.map((one) => ({ ...one, clockRate: one === node ? slewed : ofNodes })),
    clients: options.clients.map((one, at) => ({
      ...one,
      clockRate: node === undefined && at % 2 === 0 ? slewed : usual,
    })),
  }
}
