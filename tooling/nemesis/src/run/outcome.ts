import { judge, type NamedViolation } from '../checkers/all.ts'
import type { Event } from '../history/event.ts'
import { readUses } from '../history/uses.ts'
import { type ClientCoverage, countClients, findMissingKind } from './client-coverage.ts'
import { countFailures, longestStall } from './measures.ts'
import type { InjectedFault } from './run.ts'

/** A run with fewer grants is inconclusive, even without a violation. */
const GRANTS_MIN = 100

export interface FaultReport {
  readonly fault: string
  readonly proof: string
  /** The longest time in which no client was granted a name that clients always compete for. */
  readonly standstillMs: number
  /**
   * The time from the end of the fault until the cluster was complete and all clients had written to the store.
   */
  readonly wellAfterMs: number
  readonly failedCalls: Readonly<Record<string, number>>
  readonly violations: number
  /** Nodes whose process ended by itself, and how. */
  readonly restarted: readonly string[]
}

export interface Outcome {
  readonly isGreen: boolean
  readonly faults: readonly FaultReport[]
  readonly clients: ClientCoverage
  readonly grants: number
  readonly failedCalls: number
  readonly violations: readonly NamedViolation[]
  /** Why the run is inconclusive or did not finish. */
  readonly error?: string
}

/** Checks the recorded history of a run. */
export function judgeRun(
  history: readonly Event[],
  played: readonly InjectedFault[],
  error: string | undefined,
): Outcome {
  const violations = judge(history)
  const uses = readUses(history)
  const grants = uses.filter(({ grantedAt }) => grantedAt !== undefined).length
  const faults = played.map((one, index) => {
    const span = { from: one.beganAt, until: one.wellAt }
    // An event after a fault counts for this fault until the next fault begins.
    const next = played[index + 1]?.beganAt ?? Number.POSITIVE_INFINITY
    return {
      fault: one.fault,
      proof: one.proof,
      standstillMs: Math.round(longestStall(uses, span)),
      wellAfterMs: Math.round(one.wellAt - one.endedAt),
      failedCalls: countFailures(uses, span),
      violations: violations.filter(({ at }) => at >= one.beganAt && at < next).length,
      restarted: one.restarted,
    }
  })
  const idle = grants < GRANTS_MIN ? `only ${grants} locks were granted` : undefined
  const problem =
    error ?? idle ?? (played.length === 0 ? 'no fault was played' : findMissingKind(history))
  return {
    isGreen: violations.length === 0 && problem === undefined,
    faults,
    clients: countClients(history),
    grants,
    failedCalls: uses.filter(({ failure }) => failure !== undefined).length,
    violations,
    ...(problem === undefined ? {} : { error: problem }),
  }
}
