import type { SessionReport } from '@holdfast/client'

/** From so many locks and requests on, a program may be what fills the nodes. */
export const MANY_LOCKS = 100

/** The sessions with many locks come first, then those that wait, and then the rest by their locks. */
export function busiestFirst(found: readonly SessionReport[]): readonly SessionReport[] {
  const excess = ({ held, waiting }: SessionReport): number =>
    Math.max(0, held + waiting - MANY_LOCKS)
  return found.toSorted((a, b) => excess(b) - excess(a) || b.waiting - a.waiting || b.held - a.held)
}
