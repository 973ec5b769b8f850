/** The outages, each with its holders and its bound. Holders connect to the leader, which the faults of nodes hit. */

import { CLUSTERS, type ClusterName } from '../run/args.ts'
import { LANGUAGES } from './languages.ts'
import type { Stage } from './stage.ts'

export interface OutageEvent {
  readonly name: string
  readonly about: string
  readonly clusters: readonly ClusterName[]
  readonly holders: readonly string[]
  /** The length of the outage. Without it the holders die. */
  readonly forMs?: number
  /** How long new names, or the locks of dead holders, may be unavailable. */
  readonly boundMs?: number
  /** Asks for no new names, whose cost would hide a wait of milliseconds. */
  readonly skipsProbe?: boolean
  play(stage: Stage, forMs: number): unknown
}

const NODE_JS = ['remote', 'local', 'busy']
const ALL = [...NODE_JS, ...Object.keys(LANGUAGES)]
const OF_THREE = CLUSTERS.filter((name) => name !== 'single')

export const OUTAGE_EVENTS: readonly OutageEvent[] = [
  {
    name: 'block',
    about: 'a holder blocks its event loop',
    clusters: ['voters', 'postgres', 'single'],
    holders: NODE_JS,
    forMs: 6_000,
    play: (stage, ms) => stage.block('remote', ms),
  },
  {
    name: 'suspend',
    about: 'a holder is suspended',
    clusters: CLUSTERS,
    holders: NODE_JS,
    forMs: 6_000,
    play: (stage, ms) => stage.suspend(ms),
  },
  {
    name: 'partition',
    about: 'a holder is partitioned',
    clusters: CLUSTERS,
    holders: ALL.filter((kind) => kind !== 'local'),
    forMs: 6_000,
    play: (stage, ms) => stage.cut([stage.remote], ms),
  },
  {
    name: 'partition-node',
    about: 'a holder is partitioned with its node',
    clusters: OF_THREE,
    holders: NODE_JS,
    forMs: 6_000,
    play: (stage, ms) => stage.cut([stage.leader.port], ms),
  },
  {
    name: 'blackout',
    about: 'every packet is dropped',
    clusters: CLUSTERS,
    holders: ALL,
    forMs: 5_000,
    play: (stage, ms) => stage.cut(stage.hosts, ms),
  },
  {
    name: 'block-embedded',
    about: 'an embedded program blocks',
    clusters: ['postgres'],
    holders: ['embedded'],
    forMs: 6_000,
    play: (stage, ms) => stage.block('embedded', ms),
  },
  {
    name: 'kill-node',
    about: 'a node dies, and its clients run',
    clusters: OF_THREE,
    holders: NODE_JS,
    forMs: 0,
    boundMs: 4_000,
    play: (stage) => stage.leader.signal('SIGKILL'),
  },
  {
    name: 'hang-node',
    about: 'a node hangs, and its clients run',
    clusters: OF_THREE,
    holders: NODE_JS,
    forMs: 0,
    boundMs: 4_000,
    play: (stage) => stage.leader.signal('SIGSTOP'),
  },
  {
    name: 'kill-local',
    about: "a holder on its node's machine is killed",
    clusters: CLUSTERS,
    holders: ['local'],
    boundMs: 250,
    skipsProbe: true,
    play: (stage) => stage.signalHolders('SIGKILL'),
  },
  {
    name: 'kill-remote',
    about: 'a remote holder is killed',
    clusters: CLUSTERS,
    holders: ['remote', 'busy'],
    boundMs: 10_500,
    play: (stage) => stage.signalHolders('SIGKILL'),
  },
  {
    name: 'kill-both',
    about: 'a node dies with a connected holder',
    clusters: OF_THREE,
    holders: NODE_JS,
    boundMs: 12_000,
    play(stage) {
      stage.leader.signal('SIGKILL')
      stage.signalHolders('SIGKILL')
    },
  },
]
