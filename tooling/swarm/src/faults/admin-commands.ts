/** Admin commands that operators send to a running cluster. The nodes apply them through agreed views. */
import type { MembershipTiming } from '@holdfast/membership'
import type { Random } from '@holdfast/primitives/internal'
import type { SessionCall } from '@holdfast/session'
import type { WorldNode } from '../base/world-node.ts'
import type { World } from '../world/world.ts'
import type { Fault } from './fault.ts'

/** Each command has its own session. No client of the world ever gets these ids. */
const FIRST_SESSION = 1_000_000_000

/** Sends the command to every running node, because a single node may know no leader. */
export function broadcastCommand(world: World, random: Random, order: string): void {
  const session = drawSession(random)
  for (const node of world.nodes) callAsOperator(node, session, { kind: 'order', call: 1, order })
}

export function drawSession(random: Random): number {
  return FIRST_SESSION + random.below(1_000_000_000)
}

/** The operator does not wait for the answer. */
export function callAsOperator(node: WorldNode, session: number, call: SessionCall): void {
  if (node.state !== 'running') return
  node.give({ kind: 'session-opened', session, label: 'operator' })
  node.give({ kind: 'session-call', session, call })
  node.give({ kind: 'session-gone', session, isDead: true })
}

export function changeTiming(world: World, random: Random, timing: MembershipTiming): void {
  const lengths = Object.entries(timing).map(([name, value]) => `${name}=${value}`)
  broadcastCommand(world, random, `timing fast ${lengths.join(' ')}`)
}

/** The whole cluster gets longer or shorter leases and grace periods, and later the old ones again. */
export const retime: Fault = (world, random) => {
  const { timing } = world.options
  const promiseMs = Math.round(timing.promiseMs * random.pick([0.7, 1.5, 2]))
  const grace =
    timing.graceMs === undefined ? {} : { graceMs: timing.graceMs * random.pick([0, 1, 1.5]) }
  changeTiming(world, random, { ...timing, promiseMs, ...grace })
  return () => changeTiming(world, random, timing)
}

/** The session timeout is switched off or lowered, and later switched on in full. */
export const changeTimeout: Fault = (world, random) => {
  const { timing, timeoutMs = 0 } = world.options
  const set = (part: number): void =>
    changeTiming(world, random, { ...timing, sessionTimeoutMs: Math.round(part * timeoutMs) })
  set(random.pick([0, 0.5]))
  return () => set(1)
}

/** Notes that the cluster will soon have fewer voters, or another tie breaker. */
export function votersShrink(world: World): void {
  world.votersShrinkUntil = world.simulation.now + 4 * world.options.timing.promiseMs
}

/** An operator removes the vote of a node that is down. Later the node comes back. */
export const remove: Fault = (world, random) => {
  const running = world.nodes.filter((node) => node.state === 'running')
  if (running.length < 2) return undefined
  const node = random.pick(running)
  node.crash()
  let isOver = false
  const repeatCommand = (): void => {
    if (isOver) return
    // The cluster refuses the command until it has evicted the node.
    broadcastCommand(world, random, `remove ${node.name}`)
    // Voters with one vote each are reduced to an odd number at once. With weighted votes, two voters may
    // remain that need each other.
    if (world.options.nodes.some(({ votes }) => votes > 1)) votersShrink(world)
    world.simulation.after(world.options.timing.promiseMs / 2, repeatCommand)
  }
  repeatCommand()
  return () => {
    isOver = true
    node.start()
  }
}

export const changeVoters: Fault = (world, random) => {
  votersShrink(world)
  broadcastCommand(world, random, `voters ${random.pick([1, 2, 3, 4, 7])}`)
  return () => broadcastCommand(world, random, 'voters 5')
}

export const changeTieBreaker: Fault = (world, random) => {
  const order = (name: string): void => {
    // Each quorum may soon need the next tie breaker, which no view names yet.
    votersShrink(world)
    broadcastCommand(world, random, `tie-breaker ${name}`)
  }
  order(random.pick(world.nodes).name)
  return () => order(world.options.tieBreaker ?? 'none')
}
