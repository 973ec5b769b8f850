import type { Ghost } from '@holdfast/membership/internal'
import type { NodeInput, NodeMachine, NodeOutput } from '@holdfast/node/internal/machine'
import type { Incarnation, NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { drawExponential, type Simulation } from '@holdfast/simulator'
import type { WorldNode } from '../base/world-node.ts'
import type { SwarmOptions } from './options.ts'
import type { Carried } from './packet-path.ts'

interface Site {
  readonly options: SwarmOptions
  readonly simulation: Simulation<NodeInput, NodeOutput, Carried, NodeMachine>
  /** Nodes that are not started again. */
  readonly abandoned: ReadonlySet<NodeName>
  /** How often the switch has failed for each incarnation. */
  readonly switchFailures: Map<Incarnation, number>
}

/**
 * The maximum number of switch failures for one process. The cluster retries with exponential backoff, and
 * takes nothing over before the switch has worked. So with more failures no fixed timeout would be right.
 */
const FAILURES_MAX = 3

/**
 * An operator's external fence (STONITH): a switch that powers off a node's machine, and always reports
 * truthfully. The node's remote clients are on other machines and keep running. Sometimes the switch fails,
 * and sometimes it is slow.
 */
export function pressSwitch(site: Site, random: Random, requester: WorldNode, ghost: Ghost): void {
  const { simulation, options } = site
  const { incarnation } = requester
  const delayMs = drawExponential(random, options.timing.promiseMs * random.pick([0.01, 0.01, 0.3]))
  const { node, incarnation: fenced } = ghost
  const failures = site.switchFailures.get(fenced) ?? 0
  const hasFailed = random.chance(1, 4) && failures < FAILURES_MAX
  if (hasFailed) site.switchFailures.set(fenced, failures + 1)
  simulation.after(delayMs, () => {
    if (!hasFailed) powerOff(site, random, ghost)
    // The answer is for the process that asked, which may have ended.
    if (requester.incarnation !== incarnation) return
    if (hasFailed) requester.give({ kind: 'fence-failed', node, incarnation: fenced })
    else requester.give({ kind: 'fenced', node, incarnation: fenced, withClients: false })
  })
}

function powerOff(site: Site, random: Random, ghost: Ghost): void {
  const node = site.simulation.node(ghost.node)
  if (node.state === 'down' || node.incarnation !== ghost.incarnation) return
  node.crash()
  site.simulation.after(drawExponential(random, 300), () => {
    if (!site.abandoned.has(node.name)) node.start()
  })
}
