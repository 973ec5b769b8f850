/** The failovers of the trial `async-failover`. Zone 1 has the primary, and zone 2 the standby. */

export interface Scenario {
  readonly name: string
  /** The replicas in each zone at the start. Those of zone 1 start first, unless `isZone2Older`. */
  readonly replicas: readonly [number, number]
  readonly isZone2Older?: boolean
  /** What makes the standby lag: a partition between the zones, or only between the two servers. */
  readonly partition: 'zones' | 'servers'
  /** The least time from the partition to the primary's death. */
  readonly lagMs: number
  /** How long the address leads to the standby before its promotion. Default 0. */
  readonly readOnlyMs?: number
  /** What a replica of zone 1 does during the lag. */
  readonly change?: 'joins' | 'leaves'
  /** The replicas of zone 1 die with the primary. */
  readonly killsZone1?: boolean
  /** A new replica starts in zone 2 right after the promotion. */
  readonly addsFresh?: boolean
  /** All members observe the failover, so no lock may be lost. */
  readonly isWitnessed?: boolean
}

export const SCENARIOS: readonly Scenario[] = [
  { name: 'both zones live', replicas: [1, 1], partition: 'zones', lagMs: 6_000 },
  { name: 'zone 1 dies', replicas: [1, 1], partition: 'zones', lagMs: 7_000, killsZone1: true },
  {
    name: 'all witness',
    replicas: [1, 1],
    partition: 'servers',
    lagMs: 3_000,
    readOnlyMs: 2_000,
    isWitnessed: true,
  },
  {
    name: 'short partition',
    replicas: [1, 1],
    partition: 'zones',
    lagMs: 1_000,
    readOnlyMs: 3_000,
    isZone2Older: true,
  },
  { name: 'one joins', replicas: [1, 1], partition: 'zones', lagMs: 5_000, change: 'joins' },
  { name: 'one leaves', replicas: [2, 2], partition: 'zones', lagMs: 5_000, change: 'leaves' },
  { name: 'fresh replica', replicas: [2, 1], partition: 'zones', lagMs: 10_000, addsFresh: true },
  {
    name: 'all witness a join',
    replicas: [1, 1],
    partition: 'servers',
    lagMs: 4_000,
    change: 'joins',
    isWitnessed: true,
  },
  {
    name: 'first record lost',
    replicas: [0, 0],
    partition: 'zones',
    lagMs: 2_000,
    change: 'joins',
    addsFresh: true,
  },
  {
    name: 'only fresh is left',
    replicas: [1, 0],
    partition: 'zones',
    lagMs: 3_000,
    change: 'joins',
    killsZone1: true,
    addsFresh: true,
  },
]

/** Each further pass has a longer lag, and so meets another phase of the writes and heartbeats. */
export function scenarioOf(index: number): Scenario {
  const scenario = SCENARIOS[index % SCENARIOS.length] as Scenario
  const pass = Math.floor(index / SCENARIOS.length)
  return { ...scenario, lagMs: scenario.lagMs + ((pass * 730) % 4_000) }
}
