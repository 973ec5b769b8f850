/** The part of a copy that exists only after its session has ended, its node was lost, or it has adopted a lock. */
import type { Adopted } from '../lock-messages.ts'

export interface Survival {
  /** The session has ended, and the lock stays. */
  readonly orphan: boolean
  /** The holder's node is lost. The lock blocks others until the view is active. */
  readonly stranded: boolean
  /** The orphan that this lock has adopted. */
  readonly adopted: Adopted | undefined
}

export interface Survivor {
  /** Absent for an ordinary lock. Only `noteSurvival` sets it. */
  survival: Survival | undefined
}

const ordinary: Survival = { orphan: false, stranded: false, adopted: undefined }
// One death can leave a million orphans or stranded locks, so they share these objects.
const plainOrphan: Survival = { ...ordinary, orphan: true }
const plainStranded: Survival = { ...ordinary, stranded: true }

export function isOrphan({ survival }: Survivor): boolean {
  return survival?.orphan === true
}

export function isStranded({ survival }: Survivor): boolean {
  return survival?.stranded === true
}

export function noteSurvival(copy: Survivor, news: Partial<Survival>): void {
  const next = { ...(copy.survival ?? ordinary), ...news }
  if (next.adopted !== undefined || (next.orphan && next.stranded)) copy.survival = next
  else if (next.orphan) copy.survival = plainOrphan
  else copy.survival = next.stranded ? plainStranded : undefined
}
