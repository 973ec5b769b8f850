/** The server side of client connections: decodes calls from frames, and encodes events. */
import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { MEMBER_PROGRAM, type OwnCall, offerIn, refusalOf } from '@holdfast/session/internal'
import { createCallReader, createEventWriter, PeerVersion } from '@holdfast/session/wire'
import type { Channel } from '@holdfast/transport'
import { isPidFree } from '@holdfast/transport/internal/processes'
import { setTimeout } from '@holdfast/transport/timers'
import { FlushScheduler } from './flush-scheduler.ts'
import { type Pausable, pausable } from './pausable.ts'
import { type ProcessTable, type ReportEnd, watchProcess } from './proof-of-death.ts'
import type { ClientDispatcher, Frame } from './session-dispatcher.ts'
import { type SessionLifecycleEvent, SessionWatch } from './session-watch.ts'
import { type Reader, SlowReaders, type UnreadLimits } from './slow-readers.ts'

/** Limits on the resources that clients may consume on a node. */
export interface GatewayLimits extends UnreadLimits {
  /** Maximum outstanding calls per session. Further calls are refused. Default 1,000,000. */
  readonly sessionCallsMax: number
  /** Maximum client connections. Only failovers and administrators may exceed it. Default 10,000. */
  readonly channelsMax: number
}

export const GATEWAY_LIMITS: GatewayLimits = {
  sessionCallsMax: 1_000_000,
  channelsMax: 10_000,
  clientUnreadMax: 512 * 1_024,
  allUnreadMax: 256 * 1_024 * 1_024,
}

export interface GatewayOptions {
  readonly dispatcher: ClientDispatcher
  /** Reads the clock for a frame of so many calls. Without it no call is answered at once. */
  readonly beginFrame?: (calls: number) => Instant
  readonly frameBytesMax: number
  readonly limits: GatewayLimits
  /** Called when the node has closed a channel, with the client and the reason. */
  readonly onTurnedAway: (client: string, reason: string) => void
  readonly onSession: (news: SessionLifecycleEvent) => void
  /** With an access file: replaces these options for a channel, so that its user's rights apply. */
  readonly forUser?:
    | ((channel: Channel) => Pick<GatewayOptions, 'dispatcher' | 'onSession'>)
    | undefined
}

/** How long the client may take to close a channel after the end of its session, in ms. */
const CLOSING_MS = 1_000
/** The same after the end of a link, whose channel the next route may use. */
const REOPENING_MS = 10_000

const PROCESSES: ProcessTable = {
  isPidFree,
  after: (delayMs, action) => void setTimeout(action, delayMs).unref(),
}

/** Turns channels of clients into sessions of the node. */
export interface Gateway {
  accept(channel: Channel): void
}

export function createGateway(options: GatewayOptions): Gateway {
  const open = new Set<ClientChannel>()
  const unread = new SlowReaders(options.limits)
  return {
    accept(channel) {
      if (open.size >= options.limits.channelsMax) {
        const reason = `this node serves ${options.limits.channelsMax} clients already`
        channel.close(reason)
        options.onTurnedAway(channel.remote.node, reason)
        return
      }
      const client: ClientChannel = new ClientChannel(channel, options, {
        onSent: () => unread.note(client, open.size),
        onRenewal: (secret) => unread.onRenewal(secret),
        onEnd() {
          unread.forget(client)
          open.delete(client)
        },
      })
      open.add(client)
      client.receive()
    },
  }
}

interface GatewayCallbacks {
  onSent(): void
  onRenewal(secret: string): void
  onEnd(): void
}

class ClientChannel implements Reader {
  sentBytes = 0
  secret: string | undefined
  readonly #channel: Pausable
  readonly #client: string
  readonly #shared: GatewayOptions
  readonly #socket: Channel
  /** These four are of the node's present session on this channel. */
  #options: GatewayOptions
  #session = 0
  #watch: SessionWatch | undefined
  #isLink = false
  readonly #writer: ReturnType<typeof createEventWriter>
  readonly #reader: ReturnType<typeof createCallReader>
  readonly #gateway: GatewayCallbacks
  readonly #reportEnd: ReportEnd
  readonly #flushScheduler = new FlushScheduler(() => this.#flush())
  #events: SessionEvent[] = []
  #unansweredCalls = 0
  #ended = false
  #stuck = false
  readonly #peer = new PeerVersion()
  /** Why reading from this client is paused: a backlog of its calls, or of responses that it has not read. */
  readonly #pausedFor = { calls: false, answers: false }

  constructor(channel: Channel, options: GatewayOptions, gateway: GatewayCallbacks) {
    const { frameBytesMax } = options
    this.#channel = pausable(channel, () => this.turnAway('the client sends calls too fast'))
    this.#client = channel.remote.node
    this.#shared = options
    this.#options = options
    this.#socket = channel
    this.#gateway = gateway
    this.#reportEnd = watchProcess(this.#client, PROCESSES)
    const wire = { frameBytesMax, peer: this.#peer }
    this.#writer = createEventWriter(wire)
    this.#reader = createCallReader(wire)
    this.#open()
  }

  #open(): void {
    const channel = this.#socket
    const { remote, from } = channel
    this.#options = { ...this.#shared, ...this.#shared.forUser?.(channel) }
    const watch = new SessionWatch(channel, this.#options.onSession)
    const ofMember = remote.node === MEMBER_PROGRAM && { ofMember: remote.incarnation }
    const program = { label: remote.node, ...(from === undefined ? {} : { from }), ...ofMember }
    const onEvents = (events: readonly SessionEvent[]): void => {
      for (const event of watch === this.#watch ? events : []) this.#send(event)
    }
    this.#watch = watch
    this.#session = this.#options.dispatcher.open(program, onEvents, {
      pause: () => this.#setPaused('calls', true),
      resume: () => this.#setPaused('calls', false),
    })
  }

  /** To the node the connection ends, and another begins. The client saves a dial. */
  #reopen(): void {
    this.#options.dispatcher.gone(this.#session, false)
    this.#watch?.onEnd('continued')
    this.#isLink = false
    this.#unansweredCalls = 0
    this.#setPaused('calls', false)
    this.#send({ kind: 'reopened' })
    this.#open()
  }

  /**
   * The channel delivers buffered events synchronously, possibly including its close. Register the client
   * with the gateway first.
   */
  receive(): void {
    this.#channel.receive({
      onFrame: (frame) => this.#onFrame(frame),
      onClose: (reason) => this.#onClose(reason),
    })
  }

  get queuedBytes(): number {
    return this.#channel.queuedBytes
  }

  pause(): void {
    this.#setPaused('answers', true)
  }

  resume(): void {
    this.#setPaused('answers', false)
  }

  #setPaused(cause: 'calls' | 'answers', isPaused: boolean): void {
    this.#pausedFor[cause] = isPaused
    if (this.#pausedFor.calls || this.#pausedFor.answers) this.#channel.pause()
    else this.#channel.resume()
  }

  #onFrame(frame: Uint8Array): void {
    if (this.#ended) return
    const read = this.#reader.decode(frame)
    const { refusal } = this.#peer
    if (refusal !== undefined) this.#refuse(refusal)
    else if (!read.ok) this.turnAway(read.reason)
    else this.#onCalls(read.items)
  }

  /** Unlike the reason of a channel's end, this event reaches the program in every release and transport. */
  #refuse(detail: string): void {
    this.#events.push({ kind: 'closed', reason: 'refused', detail })
    this.#flush()
    this.turnAway(detail)
  }

  #onCalls(calls: readonly SessionCall[]): void {
    const { beginFrame, limits } = this.#shared
    const frame = beginFrame && { now: beginFrame(calls.length), onAnswer: this.#send }
    let isWatched = true
    for (const call of calls) {
      const isUnlock = call.kind === 'unlock'
      const isLockCall = isUnlock || call.kind === 'request'
      // In a run of lock calls, only the first can tell the watch anything.
      if (isWatched || !isLockCall) this.#watch?.onCall(call)
      isWatched = !isLockCall
      if (!isLockCall && uncounted.has(call.kind)) {
        this.#onOwnCall(call, frame)
        continue
      }
      this.#unansweredCalls += 1
      if (this.#unansweredCalls <= limits.sessionCallsMax || isUnlock)
        this.#options.dispatcher.call(this.#session, call, frame)
      else this.#send(refusalOf(call, tooManyCalls(limits)))
    }
  }

  #onOwnCall(call: SessionCall, frame: Frame | undefined): void {
    this.#isLink ||= call.kind === 'link'
    if (call.kind === 'ticket') this.secret = offerIn(call.ticket)?.secret
    else if ('secret' in call) this.secret = call.secret
    else if (call.kind === 'ping' && call.renews) this.#gateway.onRenewal(call.renews.secret)
    if (call.kind === 'reopen') this.#reopen()
    else this.#options.dispatcher.call(this.#session, call, frame)
  }

  /** Sends the events of one turn in one frame. */
  readonly #send = (event: SessionEvent): void => {
    const isCompletion = event.kind === 'completion'
    if (!isCompletion) this.#watch?.onEvent(event)
    if (this.#ended || this.#stuck) return
    if (isCompletion || endsCall(event)) this.#unansweredCalls -= 1
    this.#events.push(event)
    this.#flushScheduler.plan(event)
    if (event.kind === 'closed') this.#endLater()
  }

  /** The client closes the channel when it has read `closed`, or reopens it. The node does not wait for long. */
  #endLater(): void {
    const watch = this.#watch
    const end = (): void => void (watch === this.#watch && this.#end('session closed'))
    setTimeout(end, this.#isLink ? REOPENING_MS : CLOSING_MS).unref()
  }

  #flush(): void {
    const events = this.#events
    this.#events = []
    if (this.#ended) return
    for (const frame of this.#writer.encode(events)) {
      this.sentBytes += frame.length
      if (this.#channel.send(frame) !== 'refused') continue
      this.#onStuck()
      return
    }
    this.#gateway.onSent()
  }

  /**
   * Handles a channel that refuses frames. Either the client is not reading, or it has exited and the close
   * event is still to come. Wait briefly to find out: an exited client's locks are freed immediately, while a
   * live client keeps them until its lease expires.
   */
  #onStuck(): void {
    this.#stuck = true
    const reason = 'the client does not read its answers'
    setTimeout(() => this.turnAway(reason), CLOSING_MS).unref()
  }

  /**
   * Disconnects a client, which may not notice for a while and keeps relying on its locks. They are freed
   * only once its session lease has certainly expired.
   */
  turnAway(reason: string): void {
    if (this.#ended) return
    this.#watch?.onEnd(reason)
    this.#options.onTurnedAway(this.#client, reason)
    this.#end(reason)
  }

  #onClose(reason: string): void {
    if (this.#ended) return
    this.#reportEnd((isDead) => this.#options.dispatcher.gone(this.#session, isDead))
    this.#watch?.onEnd('gone', reason)
    this.#ended = true
    this.#gateway.onEnd()
  }

  #end(reason: string): void {
    if (this.#ended) return
    this.#ended = true
    this.#options.dispatcher.abandon(this.#session)
    this.#channel.close(reason)
    this.#gateway.onEnd()
  }
}

/** Protocol calls that the client library makes on its own. They do not count towards `sessionCallsMax`. */
const uncounted: ReadonlySet<SessionCall['kind']> = new Set<OwnCall['kind']>([
  'ping',
  'close',
  'introduce',
  'ticket',
  'give-up',
  'spare',
  'reopen',
  'link',
  'attach',
  'confirm',
  'reclaim',
  'reclaims-end',
])

function tooManyCalls({ sessionCallsMax }: GatewayLimits): string {
  return `more than ${sessionCallsMax} calls wait in this session; let some of them end`
}

/** True for the one event that ends a call. Pongs, `queued` and the end of the session do not count. */
function endsCall(event: SessionEvent): boolean {
  return 'call' in event && event.kind !== 'pong' && event.kind !== 'queued'
}
