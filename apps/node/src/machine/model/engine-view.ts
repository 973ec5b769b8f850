/** Reads the agreed view for the lock layer and the session desk, which need only a part of it. */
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

/** The nodes among which the names are divided. `undefined` for a node that is no member, or the only one. */
export function directoryOf(
  view: View | undefined,
  self: NodeName,
): ReturnType<typeof candidatesOf> | undefined {
  const forLocks = view && view.members.length > 1 ? toRecoveryView(view, self) : undefined
  return forLocks && candidatesOf(forLocks)
}

/** True while an operator keeps new work from the node. */
export function isDrained({ members }: View, self: NodeName): boolean {
  return members.some(({ node, drained }) => node === self && drained === true)
}

/** True when the view lets the node leave, and other members stay to take its resources. */
export function othersStay(view: View | undefined, self: NodeName): boolean {
  const staying = view?.members.filter(({ leaving }) => !leaving) ?? []
  return staying.length > 0 && staying.every(({ node }) => node !== self)
}

/** The small number of a node; empty when the cluster has forgotten the name. */
function idOf({ names }: View, node: NodeName): readonly NodeId[] {
  const name = names.find((known) => known.node === node)
  return name === undefined ? [] : [name.id]
}

/** The name of a member, for people. */
export function nameOf(view: View | undefined, id: NodeId): NodeName {
  return view?.members.find((member) => member.id === id)?.node ?? `node ${id}`
}

/** True when no other node is a member or a voter. */
export function isAlone(view: View | undefined, self: NodeName): boolean {
  return view !== undefined && [...view.members, ...view.voters].every(({ node }) => node === self)
}
