/**
 * Opens and closes the links of a session, and chooses the link for each request. A busy program so reaches each master
 * directly. `../../docs/failover.md` has the rules.
 *
 * Invariants:
 *
 * - Z1: A link gets calls only after the home has recorded it. The home then holds up any recovery from the loss of the
 *   link's node. Without the record, a new master would know nothing of the link's locks, and grant them again.
 * - Z2: The record is erased only while the ledger has nothing on that link.
 * - Z3: The loss of a link with locks or calls causes a failover of the whole session.
 */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import { NodeConnection } from '../connection/node-connection.ts'
import type { NodeSearch } from '../connection/node-search.ts'
import { type ConnectionInput, OWN_CALL, type Put } from '../connection/types.ts'
import type { Event } from '../contract/session-types.ts'
import type { Scheduler } from '../ledger/scheduler.ts'
import type { Sender } from '../ledger/trees.ts'
import type { PlainCall, ResourceName, SessionCall, SessionEvent } from '../model/messages.ts'
import { beforeChildCall } from './deadlock-party.ts'
import { Demand } from './demand.ts'
import { Directory, type Member } from './directory.ts'
import { Flushes, type OnAnswer } from './flushes.ts'
import { Link, type LinkOwner } from './link.ts'

/** After this many requests for a node's resources, the session opens a link there. */
const MISSES_MIN = 8
const LINKS_MAX = 15
/**
 * How long a link may be lost, and how long it may be silent, as fractions of the base lease. If its node has failed,
 * the home reports that sooner. A failover before the eviction would only pause the calls on the other links.
 */
const PATIENCE = { lost: 1 / 3, silent: 1 }

type Query = Omit<Extract<PlainCall, { readonly kind: 'query' }>, 'call'>

export interface LinksContext extends LinkOwner {
  readonly scheduler: Scheduler
  readonly search: NodeSearch
  readonly put: Put
  readonly isServing: boolean
  /** The calls with which a connection becomes a link of the present route. */
  handshake(nodes: Readonly<Record<'home' | 'host', string>>): readonly SessionCall[]
  ask(sender: Sender, query: Query, onAnswer: OnAnswer, now: Instant): void
  failOver(): void
}

export class Links {
  readonly #session: LinksContext
  readonly #demand = new Demand()
  readonly #byNode = new Map<NodeName, Link>()
  /** For each node: how many requests have found no link. The object also identifies the node's dials. */
  readonly #wanted = new Map<NodeName, { misses: number }>()
  readonly #flushes: Flushes
  #directory: Directory | undefined
  #isOutdated = true
  #epoch: number | undefined
  /** The last contended resource, whose link opens as soon as the directory is known. */
  #contended: ResourceName | undefined
  /** How many calls of `open-space` have no answer. */
  #openings = 0
  /** What the home knows of the links. A number is that of the first ping that has listed them. */
  #record: 'current' | 'due' | number = 'current'

  constructor(session: LinksContext) {
    this.#session = session
    this.#flushes = new Flushes((sender, filter, onAnswer, now) => {
      const query = { kind: 'query', what: 'locks', scope: 'cluster', limit: 1, filter } as const
      session.ask(sender, query, onAnswer, now)
    })
    this.#addHooks(session.sender)
  }

  /** The links that the home may have recorded. */
  get recorded(): readonly Link[] {
    const all = [...this.#byNode.values()]
    return all.filter(({ phase }) => phase === 'recording' || phase === 'serving')
  }

  get isEmpty(): boolean {
    return this.#byNode.size === 0
  }

  get isCrowded(): boolean {
    for (const link of this.#byNode.values()) if (link.isCrowded) return true
    return false
  }

  at(connection: number): Link | undefined {
    for (const link of this.#byNode.values()) if (link.conn.number === connection) return link
    return undefined
  }

  deadline(): Instant | undefined {
    return this.#flushes.retryAt
  }

  // --- requests ------------------------------------------------------------------------------------

  /** Counts a request, and returns the sender of its link. `undefined` for the home. */
  senderFor(resource: ResourceName, now: Instant): Sender | undefined {
    // A node knows the attributes of an open lockspace only for the connection that has opened it.
    const { spaces } = this.#session.ledger
    if (this.#openings > 0 || (spaces.size > 0 && spaces.has(resource.space))) return undefined
    if (this.#demand.onRequest(resource.name, now) && this.#isOutdated) this.#askDirectory(now)
    this.#contended = this.#demand.isContended ? resource : undefined
    return this.#seek(resource, now)?.sender
  }

  /** The link at the resource's directory node. If there is none, this may begin to open one. */
  #seek(resource: ResourceName, now: Instant): Link | undefined {
    const directory = this.#directory
    const member = directory?.memberFor(resource)
    if (directory === undefined || member === undefined || member === directory.home) return
    const link = this.#byNode.get(member.node)
    if (link?.isServing && !link.conn.isLeaving) return link
    if (link?.phase === 'idle') this.#open(link, member, directory, now)
    else if (link === undefined) this.#dial(member.node, directory, resource, now)
    return undefined
  }

  #dial(node: NodeName, { status }: Directory, resource: ResourceName, now: Instant): void {
    const wanted = this.#wanted.getOrInsert(node, { misses: 0 })
    wanted.misses += 1
    if (wanted.misses < MISSES_MIN && resource !== this.#contended) return
    wanted.misses = 0
    const mayDial = this.#byNode.size < LINKS_MAX && this.#session.isServing
    if (mayDial && this.#session.search.takeDial(wanted, now))
      this.#session.put({ kind: 'dial-link', node, status })
  }

  #askDirectory(now: Instant): void {
    const { search, sender, isServing, conn } = this.#session
    // Only a failover brings the locks of a link back (Z3).
    if (!isServing || conn.attached === undefined || !search.takeDial(this, now)) return
    const onAnswer: OnAnswer = (answer, at) => {
      search.of(this).isDialing = false
      this.#directory = answer?.kind === 'report' ? Directory.of(answer) : undefined
      this.#isOutdated = this.#directory === undefined
      if (this.#directory === undefined) return search.onFailed(this, 'link', at)
      search.restart(this)
      const { members } = this.#directory.status
      for (const node of this.#wanted.keys())
        if (members.every((one) => one.node !== node)) this.#wanted.delete(node)
      if (this.#contended) this.#seek(this.#contended, at)
    }
    this.#session.ask(sender, { kind: 'query', what: 'status' }, onAnswer, now)
  }

  /** The locks of an open lockspace must all be at the home. A failover brings the earlier ones there. */
  onOpening(space: string): void {
    this.#openings += 1
    if (this.recorded.some((link) => this.#isInUse(link, space))) this.#session.failOver()
  }

  onOpened(): void {
    this.#openings -= 1
  }

  // --- the life of a link --------------------------------------------------------------------------

  onDialed(
    { node, connection }: Extract<ConnectionInput, { kind: 'link-dialed' }>,
    now: Instant,
  ): void {
    const { search, put, isServing, conn: home } = this.#session
    const wanted = this.#wanted.get(node)
    if (wanted !== undefined) search.of(wanted).isDialing = false
    if (connection === undefined) {
      this.#backOff(node, now)
      return
    }
    const link = new Link(node, new NodeConnection(connection, 0, put), 'dialed', this.#session)
    link.silentSince = now
    // A failover may have reached that node meanwhile, or the session may have ended.
    if (isServing && node !== home.opened?.node && !this.#byNode.has(node))
      this.#byNode.set(node, link)
    else link.conn.hangUp({ close: true })
  }

  #backOff(node: NodeName, now: Instant): void {
    const wanted = this.#wanted.get(node)
    if (wanted !== undefined) this.#session.search.onFailed(wanted, 'link', now)
  }

  #open(idle: Link, member: Member, { home }: Directory, now: Instant): void {
    if (!this.#session.isServing) return
    // A connection that has belonged to an earlier route has the host of that link.
    const conn = idle.host === '' ? idle.conn : idle.conn.reopen()
    const link = new Link(idle.node, conn, 'opening', this.#session)
    link.host = member.incarnation
    this.#byNode.set(link.node, link)
    for (const call of this.#session.handshake({ home: home.incarnation, host: link.host }))
      conn.send(call)
    link.probe(now)
  }

  /** Returns true for an event about locks or calls, which the session must take. */
  onEvent(connection: number, event: SessionEvent, now: Instant): boolean {
    const link = this.at(connection)
    if (link === undefined || !link.conn.admits(event) || link.isLost) return false
    const { phase } = link
    link.isHeard = true
    if (phase === 'serving' || event.kind === 'pong') link.silentSince = undefined
    if (event.kind === 'pong') this.#onPong(link, event, now)
    else if (phase === 'idle') return false
    else if (event.kind === 'opened') this.#onOpened(link, event, now)
    else if (event.kind === 'leaving') this.#onLeaving(link, now)
    else if (event.kind === 'closed' && event.reason !== 'revoked') this.#onLost(link, now)
    else return event.kind !== 'staying'
    return false
  }

  #onOpened(link: Link, opened: Event<'opened'>, now: Instant): void {
    link.conn.open(opened, now)
    if (link.phase !== 'dialed') return
    link.silentSince = undefined
    if (opened.node === link.node && link.conn.isCurrent) link.phase = 'idle'
    else this.#close(link, now)
    if (this.#contended) this.#seek(this.#contended, now)
  }

  #onPong(link: Link, pong: Event<'pong'>, now: Instant): void {
    if (link.conn.onPong(pong, now) === undefined) return
    if (link.phase === 'serving') link.flush(now)
    if (link.phase !== 'opening' || link.conn.opened === undefined) return
    link.phase = 'recording'
    this.#outdateRecord()
    this.#session.pingHome(now)
  }

  #onLeaving(link: Link, now: Instant): void {
    link.conn.isLeaving = true
    if (this.#isInUse(link)) this.#session.failOver()
    else this.#close(link, now)
  }

  onDisconnected(link: Link, reason: string, now: Instant): void {
    link.conn.end = reason
    this.#onLost(link, now)
  }

  #onLost(link: Link, now: Instant): void {
    link.lose(now)
    if (!this.#isInUse(link)) this.#close(link, now) // Z2
  }

  /** Only for a link that is not in use. With `now` it has failed, so its node is avoided for a while. */
  #close(link: Link, now?: Instant): void {
    const wasRecorded = this.recorded.includes(link)
    link.conn.hangUp({ close: true })
    link.sender.mergeInto(this.#session.sender)
    this.#byNode.delete(link.node)
    if (wasRecorded) this.#outdateRecord()
    if (now === undefined) return
    this.#backOff(link.node, now)
    if (wasRecorded) this.#session.pingHome(now)
  }

  /** A scan ends early unless the answer is no, and then the link closes. */
  #isInUse({ phase, sender }: Link, space?: string): boolean {
    const { locks, calls } = this.#session.ledger
    if (phase !== 'serving') return false
    for (const number of locks.scan()) {
      const lock = locks.get(number)
      if (lock?.sender === sender && (space ?? lock.resource.space) === lock.resource.space)
        return true
    }
    if (space !== undefined) return false
    for (const number of calls.scan()) if (calls.get(number)?.sender === sender) return true
    return false
  }

  // --- the home ------------------------------------------------------------------------------------

  /** Each ping lists the links, until the home has answered one that was sent from now on. */
  #outdateRecord(): void {
    this.#record = 'due'
  }

  /** Call this before each ping of the home. Returns the hosts that the ping must list, if they have changed. */
  beforePing(call: number, now: Instant): readonly string[] | undefined {
    const { ledger, conn } = this.#session
    const isWaiting = this.#demand.isContended && ledger.calls.size > 0
    const isWanted = !conn.isLeaving && (this.#demand.isBusy(now) || isWaiting)
    for (const link of this.#byNode.values()) {
      if (!isWanted && !this.#isInUse(link)) this.#close(link)
      else if (link.phase === 'serving' && !link.isHeard && link.silentSince === undefined)
        link.probe(now)
      link.isHeard = false
    }
    if (!isWanted) this.#forgetDirectory()
    if (this.#record === 'due') this.#record = call
    return this.#record === 'current' ? undefined : this.recorded.map(({ host }) => host)
  }

  /** `sentAt`: when the ping was sent. A program that reads this pong has read its links, too, so it is not merely late. */
  onHomePong(pong: Event<'pong'>, sentAt: Instant, now: Instant): void {
    if (pong.authorityMs === 0) return
    this.#isOutdated ||= pong.epoch !== this.#epoch
    this.#epoch = pong.epoch
    if (typeof this.#record === 'number' && pong.call >= this.#record) this.#onRecorded()
    for (const link of this.#byNode.values()) {
      const patienceMs = pong.authorityMs * PATIENCE[link.isLost ? 'lost' : 'silent']
      if (sentAt < (link.silentSince ?? Infinity) + patienceMs) continue
      if (this.#isInUse(link))
        this.#session.failOver() // Z3
      else this.#close(link, now)
    }
  }

  #onRecorded(): void {
    const { ledger, sender, search, scheduler, isServing } = this.#session
    // A home that has found a host missing has said so before its pong.
    if (!isServing) return
    this.#record = 'current'
    for (const link of this.recorded) {
      if (link.phase === 'serving') continue
      link.phase = 'serving' // Z1
      this.#addHooks(link.sender)
      if (!sender.isShared) scheduler.share(sender, ledger.calls.each())
      scheduler.share(link.sender, [])
      search.restart(this.#wanted.get(link.node) ?? link)
    }
  }

  #addHooks(sender: Sender): void {
    sender.hooks = {
      flush: (root, onEnd, now) => this.#flushes.add(sender, root, onEnd, now),
      beforeChildCall: (open, now) => beforeChildCall(this.#session, this.recorded, open, now),
      onWaited: ({ name }, now) => this.#demand.onWaited(name, now),
    }
  }

  #forgetDirectory(): void {
    this.#directory = undefined
    this.#isOutdated = true
  }

  retryFlushes(now: Instant): void {
    this.#flushes.retry(now)
  }

  // --- failover ------------------------------------------------------------------------------------

  /** Gives up a link, and returns its connection for an `attach`. */
  takeOpen(guardMs: Millis, now: Instant): NodeConnection | undefined {
    const open = [...this.#byNode.values()].filter(({ isConnected }) => isConnected)
    const link = open.find(({ silentSince }) => silentSince === undefined) ?? open[0]
    if (link === undefined) return undefined
    // Without `close` the node would take the end of the link for a loss.
    if (!this.#isInUse(link)) link.conn.send({ kind: 'close', call: OWN_CALL })
    const conn = link.conn.reopen(guardMs)
    this.#onLost(link, now)
    return conn
  }

  /** The session has confirmed a route at that node, which reclaims the locks of all links. Their connections stay. */
  onConfirmed(home: NodeName | undefined): void {
    for (const link of this.#byNode.values()) {
      const { node, conn, host, isConnected, isLost, silentSince } = link
      link.sender.mergeInto(this.#session.sender)
      if (isConnected && node !== home && (isLost || silentSince === undefined)) {
        this.#byNode.set(node, Object.assign(new Link(node, conn, 'idle', this.#session), { host }))
      } else {
        conn.hangUp({ close: false })
        this.#byNode.delete(node)
      }
    }
    this.#record = 'current'
    this.#forgetDirectory()
  }

  end(how: { readonly close: boolean; readonly isLoss: boolean }): void {
    for (const { conn } of this.#byNode.values()) conn.hangUp(how)
    this.#byNode.clear()
  }
}
