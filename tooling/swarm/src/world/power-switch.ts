import type { Ghost } from '@holdfast/membership'
import type { NodeInput, NodeMachine, NodeOutput } from '@holdfast/node/internal/machine'
import type { Incarnation, NodeName, Random } from '@holdfast/primitives'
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
 * How often the switch fails for one process at most. The cluster asks again after a pause that doubles each
 * time, and takes nothing over before the switch has worked. So with more failures no time limit would be right.
 */
const FAILURES_MAX = 3

/**
 * The external fence of an operator: a switch that turns off the machine of a node, and always reports the
 * truth. The node's remote clients run on other machines and go on. Sometimes the switch fails, and sometimes
 * it takes long.
 */
export function pressSwitch(site: Site, random: Random, asker: WorldNode, ghost: Ghost): void {
  const { simulation, options } = site
  const { incarnation } = asker
  const delayMs = drawExponential(random, options.timing.promiseMs * random.pick([0.01, 0.01, 0.3]))
  const { node, incarnation: fenced } = ghost
  const failures = site.switchFailures.get(fenced) ?? 0
  const hasFailed = random.chance(1, 4) && failures < FAILURES_MAX
  if (hasFailed) site.switchFailures.set(fenced, failures + 1)
  simulation.after(delayMs, () => {
    if (!hasFailed) takePower(site, random, ghost)
    // The answer is for the process that asked, which may have ended.
    if (asker.incarnation !== incarnation) return
    if (hasFailed) asker.give({ kind: 'fence-failed', node, incarnation: fenced })
    else asker.give({ kind: 'fenced', node, incarnation: fenced, withClients: false })
  })
}

function takePower(site: Site, random: Random, ghost: Ghost): void {
  const node = site.simulation.node(ghost.node)
  if (node.state === 'down' || node.incarnation !== ghost.incarnation) return
  node.crash()
  site.simulation.after(drawExponential(random, 300), () => {
    if (!site.abandoned.has(node.name)) node.start()
  })
}
