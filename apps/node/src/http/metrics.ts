/** The metrics of a node in the format of Prometheus. This module is loaded at the first request for them. */
import type { Census } from '@holdfast/lock-engine/internal'
import type { Instant } from '@holdfast/primitives'
import type { NodeStatus } from '@holdfast/session/internal'
import { setImmediate } from '@holdfast/transport/timers'
import { Counter, collectDefaultMetrics, Gauge, Registry } from '@prometheus-io/client'
import { releaseOfNode } from '../host/release.ts'
import { PROBED } from '../host/self-check.ts'
import type { NodeMachine } from '../machine/index.ts'
import { STATES } from './availability.ts'
import { byLockspace } from './lockspace-metrics.ts'
import type { Counts, Tally } from './tally.ts'
import { addTimeMetrics } from './time-metrics.ts'

/** The parts of a node that the metrics read. */
export interface MetricsSource {
  readonly tally: Tally
  /** True when the node has stopped for good. */
  isOver(): boolean
  status(): Promise<NodeStatus>
  /** `undefined` between two incarnations. */
  running(): Running | undefined
  /** Returns which lockspaces a scrape with this token may see by name. */
  readableBy(token: string): (space: string) => boolean
}

export interface Running {
  readonly machine: NodeMachine
  now(): Instant
}

interface Reading extends Running {
  readonly tally: Tally
  readonly census: Census
  readonly spaces: ReturnType<typeof byLockspace>
}

type Labels = Readonly<Record<string, string>>
type Sample = readonly [value: number, labels?: Labels]

interface Family {
  readonly name: string
  readonly help: string
  readonly labels?: readonly string[]
  readonly read: (node: Reading, status: NodeStatus) => readonly Sample[]
}

const counters: readonly Family[] = [
  {
    name: 'lock_requests_total',
    help: 'Calls for locks that have ended, by result and by the mode that was granted',
    labels: ['result', 'mode'],
    read: ({ tally }) =>
      Object.entries(tally.calls).flatMap(([result, modes]) =>
        Object.entries(modes).map(([mode, count]) => [count, { result, mode }] as const),
      ),
  },
  {
    name: 'lock_lost_total',
    help: 'Locks that this node took from its sessions, by reason',
    labels: ['why'],
    read: ({ tally }) => byLabel(tally.locksLost, 'why'),
  },
  {
    name: 'conversions_total',
    help: 'Conversions that have ended, by result',
    labels: ['result'],
    read: ({ tally }) => byLabel(tally.conversions, 'result'),
  },
  {
    name: 'session_expired_total',
    help: 'Sessions that this node ended because they were silent',
    read: ({ tally }) => [[tally.sessionsEnded['session-expired'] ?? 0]],
  },
  {
    name: 'session_failovers_total',
    help: 'Sessions that have failed over to this node',
    read: ({ tally }) => [[tally.failovers]],
  },
  {
    name: 'remaster_total',
    help: 'Trees that this node has taken over from another master',
    read: ({ tally }) => [[tally.remastered]],
  },
  {
    name: 'transport_bytes_total',
    help: 'Bytes of the frames from and to other nodes',
    labels: ['dir'],
    read: ({ tally }) => byLabel(tally.bytes, 'dir'),
  },
  {
    name: 'blocking_callbacks_total',
    help: 'Holders that were told that somebody waits for their lock',
    read: ({ tally }) => [[tally.blockingCallbacks]],
  },
  {
    name: 'deadlocks_total',
    help: 'Calls that gave way in a deadlock, on resources that this node masters',
    read: ({ tally }) => [[tally.deadlocks]],
  },
  {
    name: 'session_ended_total',
    help: 'Sessions that this node ended or that were closed, by reason',
    labels: ['reason'],
    read: ({ tally }) => byLabel(tally.sessionsEnded, 'reason'),
  },
  {
    name: 'recoveries_total',
    help: 'Views in which this node has recovered all locks',
    read: ({ tally }) => [[tally.recoveries]],
  },
]

const gauges: readonly Family[] = [
  {
    name: 'has_quorum',
    help: '1 while a quorum supports this node, so that it may grant',
    read: (_, { state, trouble }) => [[trouble === undefined || state === 'leaving' ? 1 : 0]],
  },
  {
    name: 'node_state',
    help: '1 for the state of this node; only in the state granting can it serve every name',
    labels: ['state'],
    read({ tally }, status) {
      const current = tally.availability.stateOf(status)
      return STATES.map((state) => [state === current ? 1 : 0, { state }])
    },
  },
  {
    name: 'impaired',
    help: '1 while the self-check of a member or witness fails. Each node also reports those of the others',
    labels: ['member', 'what'],
    read: (_, { node, impaired = [] }) => [
      ...PROBED.map((what) => [0, { member: node, what }] as const),
      ...impaired.map(({ node: member, what }) => [1, { member, what }] as const),
    ],
  },
  {
    name: 'longest_pause_seconds',
    help: 'The longest takeover and recovery that goes on, or has ended in the last two minutes',
    read: ({ tally }) => [[tally.availability.longestPauseMs() / 1_000]],
  },
  {
    name: 'last_failure_timestamp_seconds',
    help: 'When this node last saw a member fail, replaced all members, or lost its lease; 0 if never',
    labels: ['kind'],
    read: ({ tally }, { state }) =>
      state === 'witness' ? [] : byLabel(tally.availability.failedAt, 'kind'),
  },
  {
    name: 'last_lock_lost_timestamp_seconds',
    help: 'When a session of this node last lost a lock, by reason; 0 if never',
    labels: ['why'],
    read: ({ tally }) =>
      Object.keys(tally.locksLost).map((why) => [tally.availability.lockLostAt[why] ?? 0, { why }]),
  },
  {
    name: 'store_write_age_seconds',
    help: 'The age of the newest write to the store; at the outage time all locks end',
    read: (_, { store }) => (store?.writeAgeMs === undefined ? [] : [[store.writeAgeMs / 1_000]]),
  },
  { name: 'epoch', help: 'The number of the view', read: (_, { epoch }) => [[epoch]] },
  {
    name: 'view_active',
    help: '1 when the locks of lost members may be given on',
    read: (_, { active }) => [[active ? 1 : 0]],
  },
  {
    name: 'member_state',
    help: 'Members of the view, by state',
    labels: ['state'],
    read(_, { members }) {
      const counts: Record<string, number> = { member: 0, suspect: 0, leaving: 0, drained: 0 }
      for (const { state } of members) counts[state] = (counts[state] ?? 0) + 1
      return byLabel(counts, 'state')
    },
  },
  {
    name: 'votes',
    help: 'Votes of the cluster: heard by this node, needed to go on, and all',
    labels: ['which'],
    read: (_, { votes }) =>
      votes
        ? byLabel({ heard: votes.heard, needed: votes.needed, total: votes.total }, 'which')
        : [],
  },
  {
    name: 'session_active',
    help: 'Sessions of this node',
    read: ({ machine }) => [[machine.sessionCount]],
  },
  {
    name: 'locks',
    help: 'Locks of the sessions of this node, held or wanted',
    read: ({ machine }) => [[machine.engine.lockCount]],
  },
  {
    name: 'reservations',
    help: 'Tickets and runOnce markers of the whole cluster',
    read: ({ machine }) => [[machine.reservationCount]],
  },
  {
    name: 'recovery_seconds',
    help: 'From the last new view to its activation, and to the recovery of all its locks',
    labels: ['stage'],
    read: ({ tally }) => byLabel(tally.recoverySeconds, 'stage'),
  },
  {
    name: 'locks_held',
    help: 'Granted locks that this node masters, by mode',
    labels: ['mode'],
    read: ({ census }) => byLabel(census.held, 'mode'),
  },
  {
    name: 'lock_waiters',
    help: 'Requests and conversions that wait at this master',
    read: ({ census }) => [[census.waiters]],
  },
  {
    name: 'lock_oldest_waiter_age_seconds',
    help: 'How long the oldest call has waited at this master, standbys aside',
    read: ({ census, now }) => [[Math.max(0, now() - census.waitingSince) / 1_000]],
  },
  {
    name: 'lockspace_locks_held',
    help: 'Granted locks that this node masters, by lockspace',
    labels: ['lockspace'],
    read: ({ spaces }) => [...spaces].map(([lockspace, { held }]) => [held, { lockspace }]),
  },
  {
    name: 'lockspace_waiters',
    help: 'Requests and conversions that wait at this master, by lockspace',
    labels: ['lockspace'],
    read: ({ spaces }) => [...spaces].map(([lockspace, { waiters }]) => [waiters, { lockspace }]),
  },
  {
    name: 'lockspace_oldest_waiter_age_seconds',
    help: 'How long the oldest call has waited at this master, standbys aside, by lockspace',
    labels: ['lockspace'],
    read: ({ spaces, now }) =>
      [...spaces].map(([lockspace, { waitingSince }]) => [
        Math.max(0, now() - waitingSince) / 1_000,
        { lockspace },
      ]),
  },
  {
    name: 'resources',
    help: 'Resources that this node masters, and trees of other masters that it uses',
    labels: ['role'],
    read: ({ census }) => byLabel({ master: census.mastered, copy: census.remote }, 'role'),
  },
  {
    name: 'session_stall_seconds',
    help: 'The longest time since a session of this node was last heard',
    read: ({ machine, now }) => [[machine.longestSilenceMs(now()) / 1_000]],
  },
  {
    name: 'transport_rtt_seconds',
    help: 'How long each voter took to answer a heartbeat',
    labels: ['peer'],
    read: ({ machine }) =>
      machine.membership
        .explainQuorum()
        .voters.filter(({ isHeard }) => isHeard)
        .map(({ node: peer, roundTripMs }) => [roundTripMs / 1_000, { peer }] as const),
  },
  {
    name: 'build_info',
    help: 'The release of this node, and the version of the protocol of its cluster',
    labels: ['version', 'protocol'],
    read: ({ machine }) => [
      [1, { version: releaseOfNode(), protocol: String(machine.view?.protocol ?? '') }],
    ],
  },
]

/** Returns a function that writes all metrics. */
export function createMetrics(node: MetricsSource): (token: string) => Promise<Page> {
  const registry = new Registry()
  collectDefaultMetrics({ register: registry })
  addTimeMetrics(registry, () => node.running()?.machine.engine.times)
  const metrics = [
    ...counters.map((family) => ({ family, metric: new Counter(metricOptions(family, registry)) })),
    ...gauges.map((family) => ({ family, metric: new Gauge(metricOptions(family, registry)) })),
  ]
  const write = async (token: string): Promise<Page> => {
    const status = await node.status()
    const running = node.running()
    if (running === undefined) throw new Error('the node starts again')
    const census = await countLocks(running.machine)
    const spaces = byLockspace(census, node.readableBy(token))
    const reading = { ...running, tally: node.tally, census, spaces }
    for (const { family, metric } of metrics) {
      metric.reset()
      for (const [value, labels = {}] of family.read(reading, status)) metric.inc(labels, value)
    }
    return { type: registry.contentType, text: await registry.metrics() }
  }
  // Scrapes share the registry, so serialize them. Otherwise one could see lockspaces that only another's
  // token may read.
  let last: Promise<unknown> = Promise.resolve()
  return (token) => {
    const page = last.then(() => write(token))
    last = page.catch(() => undefined)
    return page
  }
}

/** How many resources are counted in one turn of the event loop. */
const BATCH_SIZE = 2_000

async function countLocks({ engine }: NodeMachine): Promise<Census> {
  const counting = engine.census()
  for (let steps = 1; ; steps += 1) {
    const step = counting.next()
    if (step.done) return step.value
    if (steps % BATCH_SIZE === 0) await new Promise((resolve) => setImmediate(resolve))
  }
}

export interface Page {
  readonly type: string
  readonly text: string
}

function metricOptions(
  { name, help, labels = [] }: Family,
  registry: Registry,
): { name: string; help: string; labelNames: string[]; registers: Registry[] } {
  return { name: `holdfast_${name}`, help, labelNames: [...labels], registers: [registry] }
}

function byLabel(counts: Counts, label: string): readonly Sample[] {
  return Object.entries(counts).map(
    ([labelValue, count]) => [count, { [label]: labelValue }] as const,
  )
}
