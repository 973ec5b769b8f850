import type { CallResult } from '../lines/types.ts'

const SPACES_MAX = 4_096

/**
 * Counts how often the agent's programs have created each lockspace, per access token. Mirrors the kernel's
 * count for libdlm.
 */
export class SpaceCounts {
  readonly #byToken = new Map<string | undefined, Map<string, number>>()

  /** The result carries the count before the change. */
  change(token: string | undefined, space: string, change: unknown): CallResult {
    const counts = this.#byToken.getOrInsertComputed(token, () => new Map<string, number>())
    const count = counts.get(space) ?? 0
    const rises = change === 'up' || (change === 'first' && count === 0)
    if (rises && count === 0 && counts.size >= SPACES_MAX) {
      const reason = `this agent counts ${SPACES_MAX} lockspaces already: release some`
      return { outcome: 'refused', reason, code: 'quota' }
    }
    const next = count + Number(rises) - Number(change === 'down')
    if (next > 0) counts.set(space, next)
    else counts.delete(space)
    return { outcome: 'done', count }
  }
}
