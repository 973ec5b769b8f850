/**
 * Merges a client's direct sessions (branches) into one session in admin reports. `@holdfast/client` opens
 * branches to the masters of its resources.
 */
import type { LockEngine } from '@holdfast/lock-engine'
import type { NodeName } from '@holdfast/primitives'
import type { SessionReport } from '@holdfast/session/internal'
import { BRANCHES_PER_MESSAGE, type BranchFacts } from '../peers/admin-rpc.ts'
import type { RouteTable } from '../routes/route-table.ts'

/** This node's branches of the sessions with these ids. */
export function branchesHere(
  ids: readonly string[],
  routes: RouteTable,
  engine: LockEngine,
): readonly BranchFacts[] {
  const all = ids.flatMap((id) =>
    routes
      .branchesOf(id)
      .filter(({ phase }) => phase !== 'attached' && phase !== 'replaced')
      .map(({ session }) => ({ id, session, ...engine.usageOf(session) })),
  )
  return all.slice(0, BRANCHES_PER_MESSAGE)
}

/**
 * Queries each node and adds its branches to the reports. The result is partial if a node does not respond.
 */
export function addBranches(
  reports: readonly SessionReport[],
  nodes: readonly NodeName[],
  ask: (
    node: NodeName,
    ids: string[],
    onAnswer: (found: readonly BranchFacts[] | undefined) => void,
  ) => void,
  onEnd: (reports: readonly SessionReport[], isPartial: boolean) => void,
): void {
  const ids = reports.flatMap(({ id }) => id ?? [])
  let whole = reports
  let isPartial = false
  let waitsFor = ids.length === 0 ? 0 : nodes.length
  if (waitsFor === 0) onEnd(whole, isPartial)
  for (const node of nodes.slice(0, waitsFor)) {
    ask(node, ids, (found) => {
      isPartial ||= found === undefined
      for (const branch of found ?? [])
        whole = whole.map((one) => (one.id === branch.id ? withBranch(one, node, branch) : one))
      waitsFor -= 1
      if (waitsFor === 0) onEnd(whole, isPartial)
    })
  }
}

function withBranch(report: SessionReport, node: NodeName, branch: BranchFacts): SessionReport {
  return {
    ...report,
    held: report.held + branch.held,
    waiting: report.waiting + branch.waiting,
    branches: [...(report.branches ?? []), `${node}/${branch.session}`].sort(),
  }
}
