/**
 * The state of master copies that outlive their session or node: orphans, locks of failed nodes (retained
 * locks), and adopters. It is a separate object, so that an ordinary copy stays small.
 */

import { type LockId, reservedSession } from '../model/lock-id.ts'
import type { Adopted } from '../protocol/lock-messages.ts'

interface Survival {
  /** The session has ended, and the lock stays. */
  readonly orphan: boolean
  /** The holder's node is lost. The lock blocks others until the view is active. */
  readonly retained: boolean
  /** The former lock that this lock has adopted: see `adoptions.ts`. */
  readonly adopted: Adopted | undefined
  /** The backings that came with an adoption: see `backings.ts`. */
  readonly inherits?: readonly string[]
}

export interface Survivor {
  /** Absent for an ordinary lock. Only `noteSurvival` sets it. */
  survival: Survival | undefined
}

const ordinary: Survival = {
  orphan: false,
  retained: false,
  adopted: undefined,
}
// One crash can leave a million orphans or retained locks, so they share these objects.
const plainOrphan: Survival = { ...ordinary, orphan: true }
const plainRetained: Survival = { ...ordinary, retained: true }

export function isOrphan({ survival }: Survivor): boolean {
  return survival?.orphan === true
}

/** See `placeholders.ts`. */
export function isPlaceholder({ session }: { readonly session: number }): boolean {
  return session === reservedSession
}

export function isRetained({ survival }: Survivor): boolean {
  return survival?.retained === true
}

export function noteSurvival(copy: Survivor, changes: Partial<Survival>): void {
  const next = { ...(copy.survival ?? ordinary), ...changes }
  if ((next.adopted ?? next.inherits) !== undefined || (next.orphan && next.retained))
    copy.survival = next
  else if (next.orphan) copy.survival = plainOrphan
  else copy.survival = next.retained ? plainRetained : undefined
}

interface AdoptedParams {
  readonly owner: string | undefined
  readonly priority: number
}

/**
 * Records what the adopter's grant reports: the id, owner and priority of the former lock. Once that lock is
 * gone, a repeated grant has no id, and the adopter's own owner and priority.
 */
export function noteAdopted(
  adopter: Survivor & AdoptedParams,
  former: (LockId & AdoptedParams) | undefined,
): void {
  const { owner, priority } = former ?? adopter
  const from = former && { from: { holder: former.holder, lock: former.lock } }
  const adopted = { ...from, ...(owner !== undefined && { owner }), priority }
  noteSurvival(adopter, { adopted })
}
