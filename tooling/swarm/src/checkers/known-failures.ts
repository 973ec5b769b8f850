/**
 * The defects of Holdfast that the swarm finds, and that are not fixed yet. They are failures, not exemptions: each
 * run names them, and their rate may not rise. The gate demands a world that shows each, so a fix removes its entry.
 */

/** The release that has these defects. A test demands that the list is empty in any later one. */
export const LISTED_AT_RELEASE = '0.5.0'

export const KNOWN_FAILURES = {} as const satisfies Record<string, string>

export type KnownFailure = keyof typeof KNOWN_FAILURES
