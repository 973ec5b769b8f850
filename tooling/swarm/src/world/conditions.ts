/** Conditions of a whole world. Each function returns what is missing, or `undefined`. */

import { pathKey } from '../base/path-key.ts'
import type { WorldNode } from '../base/world-node.ts'
import type { World } from './world.ts'

/**
 * The world must have one active view with exactly these nodes as members. The node `withHungDisk` may be a
 * member, too: the others notice its hung disk only when there is something to write.
 */
export function missingView(
  world: World,
  nodes: readonly WorldNode[],
  withHungDisk?: WorldNode,
): string | undefined {
  const newest = world.newestView()
  if (newest === undefined) return 'no view was installed'
  for (const node of nodes) {
    const { machine } = node
    if (node.state !== 'running' || machine === undefined) return `${node.name} does not run`
    const view = machine.view
    if (view?.epoch !== newest.epoch) {
      return `${node.name} is in epoch ${view?.epoch ?? 'none'}, the newest is ${newest.epoch}`
    }
    if (!isWitness(world, node) && !machine.membership.mayTakeOver(node.localNow())) {
      return `${node.name} may not act in epoch ${newest.epoch}`
    }
  }
  const names = new Set(
    [...nodes, ...(withHungDisk === undefined ? [] : [withHungDisk])].map(({ name }) => name),
  )
  const unexpected = newest.members.find(({ node }) => !names.has(node))
  return unexpected === undefined ? undefined : `${unexpected.node} is still a member`
}

export function isWitness(world: World, node: WorldNode): boolean {
  return world.options.nodes.some(({ name, witness }) => name === node.name && witness)
}

/** No recovery may still wait for something. */
export function missingRecovery(nodes: readonly WorldNode[]): string | undefined {
  for (const node of nodes) {
    const waits = node.machine?.recovery.describe()
    if (waits !== undefined) return `recovery of ${node.name} ${waits}`
  }
  return undefined
}

/** No call of a live session may be open. */
export function missingCompletion(world: World): string | undefined {
  for (const { client } of world.workingClients) {
    for (const [call, { kind, since }] of client.openCalls) {
      const forMs = Math.round(world.simulation.now - since)
      return `call ${call} (${kind}) of ${client.name} at ${client.node} waits for ${forMs} ms`
    }
  }
  return undefined
}

/** The tables must be empty when no client has or wants a lock. */
export function leftInTables(nodes: readonly WorldNode[]): string | undefined {
  for (const { name, machine } of nodes) {
    if (machine === undefined) continue
    if (machine.sessionCount > 0) return `${name} still has ${machine.sessionCount} sessions`
    if (!machine.engine.idle) return `${name} still has locks in its tables`
  }
  return undefined
}

/**
 * No session may be left, except that of the adopter. No lock may be left: neither one of a closed session
 * whose lease may still be valid, nor an orphan.
 */
export function leftBehind(nodes: readonly WorldNode[]): string | undefined {
  let sessions = 0
  for (const { machine } of nodes) sessions += machine?.sessionCount ?? 0
  if (sessions > 1) return `there are still ${sessions} sessions`
  for (const { name, machine } of nodes) {
    // Only its master knows the lock of a replaced route, which may become an orphan after the poll of all
    // members.
    const left = machine?.engine.held()[0] ?? machine?.engine.locks(1)[0]
    if (left === undefined) continue
    return `${name} still has ${left.orphan ? 'an orphan' : 'a lock'} on ${pathKey(left.resource)}`
  }
  return undefined
}
