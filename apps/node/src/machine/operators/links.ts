/** Counts the locks of a session's links in its report. The reports call the links `branches`. */
import type { LockEngine } from '@holdfast/lock-engine'
import type { NodeName } from '@holdfast/primitives'
import type { RouteTable } from '@holdfast/recovery/internal'
import type { SessionReport } from '@holdfast/session/internal'
import { LINKS_PER_MESSAGE, type LinkFacts } from '../peers/admin-rpc.ts'

/** This node's links of the sessions with these ids. */
export function linksHere(
  ids: readonly string[],
  routes: RouteTable,
  engine: LockEngine,
): readonly LinkFacts[] {
  const all = ids.flatMap((id) =>
    routes
      .ofId(id)
      .filter(({ home, phase }) => home !== undefined && phase !== 'replaced')
      .map(({ session }) => ({ id, session, ...engine.usageOf(session) })),
  )
  return all.slice(0, LINKS_PER_MESSAGE)
}

/**
 * Queries each node and adds its links to the reports. The result is partial if a node does not respond.
 */
export function addLinks(
  reports: readonly SessionReport[],
  nodes: readonly NodeName[],
  ask: (
    node: NodeName,
    ids: string[],
    onAnswer: (found: readonly LinkFacts[] | undefined) => void,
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
      for (const link of found ?? [])
        whole = whole.map((one) => (one.id === link.id ? withLink(one, node, link) : one))
      waitsFor -= 1
      if (waitsFor === 0) onEnd(whole, isPartial)
    })
  }
}

function withLink(report: SessionReport, node: NodeName, link: LinkFacts): SessionReport {
  return {
    ...report,
    held: report.held + link.held,
    waiting: report.waiting + link.waiting,
    branches: [...(report.branches ?? []), `${node}/${link.session}`].sort(),
  }
}
