/** What the session timeout promises in a world. */
import type { Millis } from '@holdfast/primitives'
import type { FaultName } from '../base/fault-names.ts'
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
  'leave',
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
  if (ENDS_NODE.includes(name)) return canLoseAnyNode(world) ? 'one-node' : 'severe'
  if (SILENCES_NODE.includes(name) && canLoseAnyNode(world)) return 'one-node'
  return SEVERE.includes(name) ? 'severe' : 'outage'
}

function canLoseAnyNode(world: World): boolean {
  const view = world.newestView()
  const sound = world.nodes
    .filter((one) => one.state === 'running' && one.machine?.membership.mayContinue(one.localNow()))
    .map(({ name }) => name)
  if (view === undefined || sound.length < 3) return false
  if (view.store !== undefined) return true
  return sound.every((lost) => holdsQuorum(view, new Set(sound.filter((one) => one !== lost))))
}

/** The shortest timeout that any node grants now. */
export function grantedTimeoutMs(world: World): Millis {
  const { nodeLimits, leasesDiffer, timing } = world.options
  const view = world.newestView()
  // A command that should have restored the timing may have been lost.
  if (view?.timing.promiseMs !== timing.promiseMs) return 0
  const isAlone = view.lastId === 1 && view.store === undefined
  return Math.min(
    view.timing.sessionTimeoutMs ?? 0,
    nodeLimits.sessionLeaseMs / (leasesDiffer ? 2 : 1),
    isAlone ? nodeLimits.restartMs : Infinity,
  )
}
