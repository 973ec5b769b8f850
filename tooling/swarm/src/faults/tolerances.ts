/** What the session timeout promises in a world. */
import type { Millis } from '@holdfast/primitives'
import type { FaultName } from '../base/fault-names.ts'
import type { WorldNode } from '../base/world-node.ts'
import type { LoggedFault } from '../checkers/fault-log.ts'
import type { World } from '../world/world.ts'
import { holdsQuorum } from './lose-disk.ts'

/** These change the timeout itself, may stop all nodes, or go on working after their end. */
const SEVERE: readonly FaultName[] = [
  'retime',
  'change-timeout',
  'crash-all',
  'move',
  'process-exits',
  'declared-dead',
  'slow-link',
  'slow-disk',
  'store-late',
  'store-fails-over',
  'store-standby-lags',
]
/** After these the node is away for longer than the fault lasts. */
const ENDS_NODE: readonly FaultName[] = [
  'crash',
  'crash-mid-turn',
  'crash-loop',
  'restart-at-once',
  'retire',
  'replace',
  'remove',
  'lost-disk',
  'hung-disk',
  'failing-disk',
  'clock-step',
]
const SILENCES_NODE: readonly FaultName[] = ['pause', 'suspend', 'isolate']

/** Call this before the fault begins. */
export function kindOfFault(world: World, name: FaultName): LoggedFault['kind'] {
  if (name === 'drain') return 'graceful'
  if (ENDS_NODE.includes(name)) return canLoseAnyNode(world) ? 'one-node' : 'severe'
  if (SILENCES_NODE.includes(name) && canLoseAnyNode(world)) return 'one-node'
  return SEVERE.includes(name) ? 'severe' : 'outage'
}

function canLoseAnyNode(world: World): boolean {
  const sound = world.nodes.filter(isSound)
  return sound.length > 0 && sound.every((lost) => canDoWithout(world, lost))
}

export function canDoWithout(world: World, lost: WorldNode): boolean {
  const view = world.newestView()
  const others = world.nodes.filter((one) => one !== lost && isSound(one)).map(({ name }) => name)
  if (view === undefined || others.length < 2) return false
  return view.store !== undefined || holdsQuorum(view, new Set(others))
}

export function isSound(node: WorldNode): boolean {
  return node.state === 'running' && node.machine?.membership.mayContinue(node.localNow()) === true
}

/** The tolerated times hold for the world's own timing. A command that should have restored it may have been lost. */
export function hasOtherTiming(world: World): boolean {
  return world.newestView()?.timing.promiseMs !== world.options.timing.promiseMs
}

/** The shortest timeout that any node grants now. */
export function grantedTimeoutMs(world: World): Millis {
  const { nodeLimits, leasesDiffer } = world.options
  const view = world.newestView()
  if (view === undefined || hasOtherTiming(world)) return 0
  const isAlone = view.lastId === 1 && view.store === undefined
  return Math.min(
    view.timing.sessionTimeoutMs ?? 0,
    nodeLimits.sessionLeaseMs / (leasesDiffer ? 2 : 1),
    isAlone ? nodeLimits.restartMs : Infinity,
  )
}
