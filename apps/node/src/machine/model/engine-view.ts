/** Projections of the membership view for the lock layer and the session manager. */
import { candidatesOf } from '@holdfast/lock-engine/internal'
import type { View } from '@holdfast/membership'
import { isNewcomer } from '@holdfast/membership/internal'
import type { NodeId, NodeName } from '@holdfast/primitives'
import type { RecoveryView } from '@holdfast/recovery'

/** The view in the form of the lock layer. `undefined` on a witness, which is no member. */
export function toRecoveryView(view: View, self: NodeName): RecoveryView | undefined {
  const own = view.members.find((member) => member.node === self)
  if (own === undefined) return undefined
  return {
    epoch: view.epoch,
    founded: view.founded,
    lastActive: view.lastActive,
    self: own.id,
    members: view.members.map((member) => ({
      id: member.id,
      joined: member.joined,
      eligible: !member.leaving,
      weight: isNewcomer(view, member) || member.drained === true ? 0 : member.weight,
      name: member.node,
    })),
    notes: view.notes.map(({ text }) => text),
    evicted: view.ghosts.flatMap(({ node }) => idOf(view, node)),
  }
}

/**
 * The nodes across which the directory is sharded. `undefined` if this node is not a member, or is the only
 * one.
 */
export function directoryOf(
  view: View | undefined,
  self: NodeName,
): ReturnType<typeof candidatesOf> | undefined {
  const forLocks = view && view.members.length > 1 ? toRecoveryView(view, self) : undefined
  return forLocks && candidatesOf(forLocks)
}

/** True while an operator has drained the node. */
export function isDrained({ members }: View, self: NodeName): boolean {
  return members.some(({ node, drained }) => node === self && drained === true)
}

/** True when the view lets the node leave, and other members stay to take its resources. */
export function othersStay(view: View | undefined, self: NodeName): boolean {
  const staying = view?.members.filter(({ leaving }) => !leaving) ?? []
  return staying.length > 0 && staying.every(({ node }) => node !== self)
}

/** The node's numeric id; empty if the view no longer lists the name. */
function idOf({ names }: View, node: NodeName): readonly NodeId[] {
  const name = names.find((known) => known.node === node)
  return name === undefined ? [] : [name.id]
}

/** A member's display name. */
export function nameOf(view: View | undefined, id: NodeId): NodeName {
  return view?.members.find((member) => member.id === id)?.node ?? `node ${id}`
}

/** True in a single-node cluster: no other node is a member or a voter. */
export function isAlone(view: View | undefined, self: NodeName): boolean {
  return view !== undefined && [...view.members, ...view.voters].every(({ node }) => node === self)
}
