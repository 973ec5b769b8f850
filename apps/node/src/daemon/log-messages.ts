/** The log message and level of each event. */
import { describeAwaited } from '@holdfast/session/internal'
import type { NodeEvent } from '../options/events.ts'

export const levels = ['debug', 'info', 'warn', 'error'] as const
export type Level = (typeof levels)[number]

/** Some events wrap a component's own event in `fact`. The log reports the inner one. */
type Inner<Event> = Event extends { readonly fact: infer Fact } ? Fact : Event
export type LogEvent = Inner<NodeEvent>

interface LogTemplate<Event> {
  readonly level: Level
  /** Formats the message without a subject: the log prefixes the node's name. */
  readonly say: (event: Event) => string
  /** True for an event that repeats while its cause lasts. Identical messages are logged once a minute. */
  readonly isRecurring?: true
}

type TemplatesByKind = {
  readonly [Kind in LogEvent['kind']]?: LogTemplate<Extract<LogEvent, { readonly kind: Kind }>>
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

const at = (from: string | undefined): string => (from === undefined ? '' : ` at ${from}`)

const asUser = ({
  user,
  tokenId,
}: {
  readonly user?: string
  readonly tokenId?: string
}): string => (user === undefined ? '' : ` as user ${user} (token ${tokenId})`)

const nameOf = ({ session, id }: { readonly session: string; readonly id?: string }): string =>
  id === undefined ? session : `${id.slice(0, 8)} (${session})`

const endings: Readonly<Record<string, string>> = {
  asked: 'the client closed it',
  gone: 'its connection ended',
  'session-expired': 'it was silent for its whole lease',
  'authority-lost': 'this node may not act',
  'node-evicted': 'this node was evicted from the cluster',
  'node-stopped': 'this node stops',
  revoked: 'an operator took it away',
}

const atLevel =
  (level: Level) =>
  <Event>(say: LogTemplate<Event>['say']): LogTemplate<Event> => ({ level, say })
const info = atLevel('info')
const warn = atLevel('warn')
const error = atLevel('error')
const recurring = <Event>(templates: LogTemplate<Event>): LogTemplate<Event> => ({
  ...templates,
  isRecurring: true,
})

/** Human-readable messages. Other events are logged with their fields only. */
const templates: TemplatesByKind = {
  started: info(({ address }) => `listens at ${address}`),
  'http-started': info(({ address }) => `serves its health and metrics at ${address}`),
  limits: info(
    ({ locksMax, clientsMax }) => `accepts at most ${locksMax} locks and ${clientsMax} clients`,
  ),
  installed: info(({ epoch, members }) => `installs view ${epoch}: ${members.join(', ')}`),
  activated: info(({ epoch }) => `sees that view ${epoch} is active`),
  'awaiting-sessions': info(describeAwaited),
  recovered: info(({ epoch }) => `has recovered all locks in view ${epoch}`),
  'authority-lost': warn(
    () => 'may not act, as no quorum supports it; its programs must use another node',
  ),
  'authority-regained': info(() => 'may act: a quorum supports it'),
  'leader-changed': info(({ leader }) =>
    leader === undefined ? 'has no leader' : `has the leader ${leader}`,
  ),
  'quorum-lost': warn(({ votes, total }) => `hears ${votes} of ${total} votes, which is no quorum`),
  'quorum-regained': info(({ votes, total }) => `hears a quorum again: ${votes} of ${total} votes`),
  'peer-unreachable': error(({ why, help }) => `grants nothing: ${why}; to help: ${help}`),
  'peer-gone': warn(({ node, reason }) => `cannot reach ${node}: ${reason}`),
  'peer-back': info(({ node, awayMs }) => `reaches ${node} again after ${seconds(awayMs)}`),
  oversized: error(
    ({ node }) => `has a message for ${node} that fits into no frame, and cannot send it`,
  ),
  'bad-frame': warn(
    ({ node, reason }) => `got a bad frame from ${node} and ended the connection: ${reason}`,
  ),
  'duplicate-name': recurring(
    error(
      ({ node, addresses }) =>
        `finds two nodes called ${node}, at ${addresses.join(' and ')}: stop one, or give it another name`,
    ),
  ),
  'handing-over': info(
    ({ locks }) => `needs more time to hand over its work: ${locks} locks are left`,
  ),
  'locks-saved': info(
    ({ locks, programs, keptMs }) =>
      `stops with ${locks} locks of ${programs} programs; they keep them if it is back within ${seconds(keptMs)}`,
  ),
  'locks-restored': info(
    ({ locks, programs, keptMs }) =>
      `has restored ${locks} orphans, and waits for ${programs} programs of its last start, for ${seconds(keptMs)} at most`,
  ),
  impaired: error(({ why, help }) => `${why}; to help: ${help}`),
  repaired: info(({ what }) => `passes the check of its ${what} again`),
  'disk-hangs': error(
    () => 'waits for its disk, which does not answer; it cannot vote or lead meanwhile',
  ),
  'disk-answers': info(() => 'can write to its disk again'),
  'store-away': recurring(
    warn(({ reason }) => `cannot use the store, and keeps retrying: ${reason}`),
  ),
  'store-answers': info(() => 'can use the store again'),
  'store-unsafe': warn(
    ({ reason }) => `cannot rely on its store to keep locks exclusive: ${reason}`,
  ),
  'attachment-failed': warn(
    ({ reason }) => `cannot read or write the table of tickets and markers in its store: ${reason}`,
  ),
  'catching-up': info(
    ({ from, percent }) =>
      `has read ${percent} % of the tickets, markers and persistent locks from ${from.join(', ')}`,
  ),
  'awaiting-voters': warn(
    ({ voters }) =>
      `grants nothing until it has read the tickets, markers and persistent locks from the disks of enough voters, and has no answer from ${voters.join(', ') || 'former ones'}: start them, or if their disks are lost, run holdfast force-new-cluster`,
  ),
  'record-put-back': warn(() => 'has put the record back, which the store had lost'),
  'store-found': info(({ store }) => `keeps its record in ${store}`),
  awaits: warn(({ nodes, remainingMs, isCopy, mayLackWrites }) => {
    const [names, left] = [nodes.join(', '), `${Math.ceil(remainingMs / 1_000)} s`]
    if (mayLackWrites === true && (isCopy !== true || nodes.length === 0))
      return `waits, because its store has failed over or moved, and may lack nodes whose locks still hold; it takes over in ${left}`
    return isCopy === true
      ? `takes its store for a copy, to which ${names} do not write; it bootstraps its own cluster in ${left}`
      : `waits for ${names}, whose locks may still hold; it takes over in ${left}`
  }),
  'founded-over': info(({ nodes, isCopy }) =>
    isCopy
      ? `has bootstrapped its own cluster: its store looks like a copy of that of ${nodes.join(', ')}`
      : `has bootstrapped its own cluster: ${nodes.join(', ')} had stopped writing to its store`,
  ),
  away: warn(({ forMs }) => `stalled for ${seconds(forMs)}`),
  'clock-jumped': warn(() => 'was suspended, or its clock was set, and renews its lease'),
  refused: recurring(error(({ by, reason }) => `was refused by ${by}: ${reason}`)),
  rejected: recurring(warn(({ from, reason }) => `ignores a message of ${from}: ${reason}`)),
  'partial-partition': warn(
    ({ nodes }) => `hears that ${nodes.join(' and ')} cannot reach each other`,
  ),
  'session-opened': info(
    (event) =>
      `${event.isFailover ? 'takes over' : 'opens'} session ${nameOf(event)} for ${event.client}${at(event.from)}${asUser(event)}`,
  ),
  'session-ended': info((event) => {
    const { client, forMs, reason, detail } = event
    const session = `session ${nameOf(event)} of ${client} after ${seconds(forMs)}`
    if (reason === 'continued')
      return `hands on ${session}: it has failed over to another connection`
    return `ends ${session}: ${endings[reason] ?? reason}${detail === undefined ? '' : `, ${detail}`}`
  }),
  revoked: warn(
    ({ target, resource, program, detail }) =>
      `takes ${target}${resource === undefined ? '' : ` on ${resource}`} from ${program}, ${detail}`,
  ),
  'long-wait': info(
    ({ resource, mode, forMs, calls }) =>
      `sees a long wait of ${seconds(forMs)} for ${mode} on ${resource}${calls > 1 ? ` and ${calls - 1} more there` : ''}`,
  ),
  'access-read': info(({ file, users }) => `has read its access file ${file} (users: ${users})`),
  'access-refused': error(({ reason }) => `keeps its old rights: ${reason}`),
  'access-exposed': recurring(
    warn(
      ({ file }) => `finds that every user can read or change ${file}; to help: chmod o-rw ${file}`,
    ),
  ),
  forbidden: recurring(warn(({ call, reason }) => `forbids a call ${call}: ${reason}`)),
  'operator-action': info(
    (event) => `is asked by a client${at(event.from)}${asUser(event)}: ${event.action}`,
  ),
  'client-turned-away': recurring(warn(({ client, reason }) => `turns ${client} away: ${reason}`)),
  'memory-short': warn(
    ({ usedMiB, ofMiB }) =>
      `is short of memory (${usedMiB} of ${ofMiB} MiB) and accepts no more locks and sessions`,
  ),
  'memory-free': info(() => 'has enough memory again and accepts locks and sessions'),
  'no-thread': warn(({ part, reason }) =>
    part === 'node'
      ? `stalls whenever the program blocks its event loop, because ${reason}: give thread: false to accept that`
      : `cannot use its store while the program blocks its event loop, because ${reason}`,
  ),
  'token-not-published': warn(
    ({ reason }) => `could not leave its client token for programs on this machine: ${reason}`,
  ),
  'store-failed': error(({ reason }) => `could not write its record: ${reason}`),
  'store-repaired': warn(({ reason }) => `repaired its record from the second copy: ${reason}`),
  'fence-failed': error(
    ({ node, reason }) =>
      `could not fence ${node} and will try again; until then its locks stay taken: ${reason}`,
  ),
  'many-locks': warn(
    ({ locks, full }) =>
      `has ${locks} locks, ${full} of them as full records, so its failover would stall other programs: add nodes, or hold fewer locks`,
  ),
  'tokens-end': warn(
    ({ viewsLeft }) =>
      `has fencing tokens for ${viewsLeft} more views, then it grants no lock that can write`,
  ),
  restarting: warn(({ reason }) => `was evicted and starts again: ${reason}`),
  'program-blocked': warn(
    ({ program, forMs }) =>
      `keeps the locks of ${program}, which has blocked its event loop for ${seconds(forMs)}`,
  ),
  deadlock: info(({ words: cycle }) => `ended a deadlock: ${cycle}`),
}

/** Debug-level events, which may occur several times per second or once per lock. */
const minor: readonly string[] = [
  'channel-closed',
  'channel-opened',
  'deadlock-search',
  'dial-failed',
  'jeopardy',
  'lease-lost',
  'locks-lost',
  'conflict',
  'proposed',
  'reachable',
  'safe',
  'silent',
  'stopped',
  'suspect',
  'taken-over',
] satisfies readonly LogEvent['kind'][]

export function levelOf({ kind }: LogEvent): Level {
  return templates[kind]?.level ?? (minor.includes(kind) ? 'debug' : 'info')
}

/** The message for an event, or `undefined` if only its fields are logged. */
export function logMessageOf(event: LogEvent): string | undefined {
  return (templates[event.kind] as LogTemplate<LogEvent> | undefined)?.say(event)
}

export function isRecurring({ kind }: LogEvent): boolean {
  return templates[kind]?.isRecurring === true
}
