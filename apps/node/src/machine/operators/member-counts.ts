/** The counters of all members, from which a dashboard computes rates. */
import type { LockTimes } from '@holdfast/lock-engine/internal'
import type { NodeName } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { MemberCounts, NodeStatus } from '@holdfast/session/internal'

export function countsOf({ waited }: LockTimes): MemberCounts {
  const modes = waited.read()
  return {
    grants: modes.flatMap(({ counts }) => counts).reduce((sum, count) => sum + count, 0),
    waitedMs: Math.round(modes.reduce((sum, { sumMs }) => sum + sumMs, 0)),
  }
}

/** Asks each member. `done` gets the status with the counts of those that have answered. */
export function addCounts(
  status: NodeStatus,
  ask: (node: NodeName, onCounts: (counts: MemberCounts | undefined) => void) => void,
  done: (status: NodeStatus) => void,
): void {
  const members = [...status.members]
  let waitsFor = members.length
  if (waitsFor === 0) done(status)
  for (const [at, member] of status.members.entries()) {
    ask(member.node, (counts) => {
      // A later release may have sent more fields.
      if (counts) {
        const { grants, waitedMs, orphans } = counts
        members[at] = { ...member, counts: defined<MemberCounts>({ grants, waitedMs, orphans }) }
      }
      waitsFor -= 1
      if (waitsFor === 0) done({ ...status, members })
    })
  }
}
