import { memberOf, type View, type ViewMember } from '../../model/view.ts'
import type { CommandParser } from './command.ts'

/**
 * Keeps new work from a member before a planned restart, until `resume`. The member keeps its vote. The
 * command applies to one incarnation only, since its purpose is the restart.
 */
export const drainNode: CommandParser = ([node, ...rest]) => {
  if (node === undefined || rest.length > 0) return undefined
  return {
    isDone: (view) => memberOf(view, node)?.drained === true,
    errorOf: (view) => notMemberError(view, node) ?? lastWorkerError(view, node),
    execute: (view) => withMember(view, node, (member) => ({ ...member, drained: true })),
  }
}

export const resumeNode: CommandParser = ([node, ...rest]) => {
  if (node === undefined || rest.length > 0) return undefined
  return {
    isDone: (view) => {
      const member = memberOf(view, node)
      return member !== undefined && member.drained !== true
    },
    errorOf: (view) => notMemberError(view, node),
    execute: (view) => withMember(view, node, ({ drained: _, ...member }) => member),
  }
}

function notMemberError(view: View, node: string): string | undefined {
  return memberOf(view, node) === undefined ? `${node} is no member of the cluster` : undefined
}

function lastWorkerError(view: View, node: string): string | undefined {
  const works = view.members.some(
    (member) => member.node !== node && !member.leaving && member.drained !== true,
  )
  return works ? undefined : `no other member would take the work of ${node}: start one first`
}

function withMember(view: View, node: string, change: (member: ViewMember) => ViewMember): View {
  return {
    ...view,
    members: view.members.map((member) => (member.node === node ? change(member) : member)),
  }
}
