import { markdownTable } from 'markdown-table'
import type { FaultReport, Outcome } from './outcome.ts'

/** The maximum number of violations to print. */
const SHOWN_MAX = 20

/** Formats the result for people: a table of the faults, and the totals. */
export function formatOutcome(outcome: Outcome): string {
  const rows = outcome.faults.map(cellsOf)
  const titles = ['FAULT', 'STANDSTILL', 'WELL AFTER', 'FAILED', 'VIOLATIONS', 'PROOF']
  const { clients, violations, error } = outcome
  const shown = violations.slice(0, SHOWN_MAX).map(({ checker, what }) => `${checker}: ${what}`)
  const more = violations.length - shown.length
  return [
    markdownTable([titles, ...rows]),
    '',
    ...shown,
    ...(more > 0 ? [`and ${more} more`] : []),
    ...(error === undefined ? [] : [`red, because ${error}`]),
    `${clients.local} local clients (${clients.loopbackGrants} grants over loopback), ${clients.remote} remote clients`,
    `${clients.linkGrants} grants on links`,
    `${rows.length} faults, ${outcome.grants} grants, ${outcome.failedCalls} failed calls, ${violations.length} violations`,
  ].join('\n')
}

function cellsOf(report: FaultReport): readonly string[] {
  const { failedCalls, restarted, proof } = report
  const failed = Object.values(failedCalls).reduce((sum, count) => sum + count, 0)
  const remark = restarted.length === 0 ? '' : `; ended by itself: ${restarted.join(', ')}`
  return [
    report.fault,
    seconds(report.standstillMs),
    seconds(report.wellAfterMs),
    String(failed),
    String(report.violations),
    `${proof}${remark}`,
  ]
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
