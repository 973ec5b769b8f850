/**
 * The ways in which a world fails. A violation ends its world. A failure of availability is only reported, and
 * the world goes on, so that it cannot hide a later violation.
 */
import type { Instant } from '@holdfast/primitives'
import type { KnownFailure } from './known-failures.ts'

/** A lock or a call was given up without need, or a recovery took longer than its bound. */
export type AvailabilityKind = 'lost-lock' | 'failed-call' | 'slow-recovery'

export interface Finding {
  /** A `violation` is a breach of safety, and also all else that is not a matter of availability, such as a hang. */
  readonly kind: 'violation' | AvailabilityKind
  readonly checker: string
  readonly sentence: string
  /** Set if the facts show that a listed defect is the cause. */
  readonly known?: KnownFailure | undefined
}

export interface Failure extends Finding {
  readonly at: Instant
  readonly trace: readonly string[]
}

export type Report = (finding: Finding) => void

/** The name under which a failure is counted. */
export function labelOf({ kind, known }: Finding): string {
  return known ?? kind
}

/** The worst failure that no listed defect explains. */
export function newFailureIn<One extends Finding>(failures: readonly One[]): One | undefined {
  const unknown = failures.filter(({ known }) => known === undefined)
  return unknown.find(({ kind }) => kind === 'violation') ?? unknown[0]
}
