/**
 * The probes with which each replica takes short locks. A name in steady use stays with its master, and needs no
 * other node. So half of the probes take a new name at each turn, and those hash to all directory nodes.
 */

export const PROBES: readonly string[] = ['steady', 'fresh'].flatMap((kind) =>
  Array.from({ length: 6 }, (_, index) => `${kind}-${index}`),
)
/** The time between two turns, and so the shortest pause that the trial can report. */
export const INTERVAL_MS = 200

/** All replicas choose the same name in a turn. */
export const nameAt = (probe: string, at: number): string =>
  probe.startsWith('fresh') ? `${probe}/${Math.round(at / INTERVAL_MS)}` : probe

export const probeOf = (name: string): string => name.replace(/\/\d+$/, '')
