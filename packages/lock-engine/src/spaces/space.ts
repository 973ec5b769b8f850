/**
 * The state machine of one lockspace on one node.
 *
 * While a session has the lockspace open, its node holds a PR lock on a resource in the reserved lockspace
 * '', whose value block stores the attributes. So that resource's master decides which node creates the
 * lockspace, and the PR holders preserve the attributes across any node failure.
 *
 *             EX, noQueue              written
 *     closed ──► creating ──► writing ─────────► open ──► releasing ──► closed
 *                   │ denied   ▲          valid │            ▲
 *                   ▼          │ EX             │            │
 *                joining ──────┼────────────────┘            │
 *                   │ no value │                             │
 *                   └──► repairing ──────────────────────────┘ and again
 *                                    deadlock
 *
 * There is no value if the creator failed before writing, or chose not to write. All waiting nodes then hold
 * PR, and each converts to EX. One waits; the others get an immediate conversion deadlock, and release their
 * locks. Without that, a node close to the master could keep releasing and reacquiring ahead of the others: a
 * livelock.
 *
 * Invariants:
 * - O1: A node that has the lockspace open holds PR, and the value has been valid ever since.
 * - O2: A node that held EX and wrote nothing leaves no value. A creator finds none, because a value ends
 *   with the last lock on its resource. A repairing node converts only after finding none. If the node
 *   crashes in EX, the master invalidates the value.
 * - O3: In every state but `closed` and `open`, exactly one internal call is pending.
 * - O4: During recovery, only a session that has failed over to this node may start creating the lockspace.
 *   All nodes that had it open may have failed, and different attributes would cost their sessions all their
 *   locks.
 *
 * So if a joining node reads a value, the lockspace was open while it waited. If it reads none, no node had
 * the lockspace open.
 */
import {
  type EngineCall,
  type EngineEvent,
  type LockCall,
  refusalOf,
  type SpaceAttributes,
} from '../model/messages.ts'
import { defaultAttributes } from '../model/space-attributes.ts'
import { decodeAttributes, differences, encodeAttributes, withDefaults } from './attributes.ts'

export type OpenCall = Extract<EngineCall, { readonly kind: 'open-space' }>
export type LeaveCall = Extract<EngineCall, { readonly kind: 'leave-space' }>
type Completion = Extract<EngineEvent, { readonly kind: 'completion' }>
type Value = Completion['value']

/** Services that all lockspaces of a node share. */
export interface SpaceHost {
  /** A new number for a call or a lock of the engine's own session. */
  nextNumber(): number
  /** Makes a call of the engine's own session. This lockspace gets the completion. Call this last in a step. */
  call(space: Space, call: LockCall): void
  event(session: number, event: EngineEvent): void
  /** A session wants `recovery` events from now on. */
  listens(session: number, space: Space): void
  isRecovering(): boolean
  /** No session has the lockspace open or wants to open it. */
  closed(space: Space): void
}

interface Opener {
  readonly session: number
  readonly call: OpenCall
}

export class Space {
  readonly name: string
  readonly #host: SpaceHost
  #state: 'closed' | 'creating' | 'joining' | 'repairing' | 'writing' | 'open' | 'releasing' =
    'closed'
  #attributes = defaultAttributes
  /** The sessions that have the lockspace open, and whether they want `recovery` events. */
  readonly #members = new Map<number, { readonly lifecycle: boolean }>()
  #openers: Opener[] = []
  /** The session whose attributes are being written. */
  #creator: Opener | undefined
  /** Calls of the last sessions to leave. They are answered when this node has released its lock. */
  #leavers: { readonly session: number; readonly call: number }[] = []
  #lock = 0

  constructor(name: string, host: SpaceHost) {
    this.name = name
    this.#host = host
  }

  get openerCount(): number {
    return this.#openers.length
  }

  /** The attributes, or the defaults while no session of this node has the lockspace open. */
  get attributes(): SpaceAttributes {
    if (this.#state === 'open') return this.#attributes
    const again = this.#returning()[0]
    return again === undefined ? defaultAttributes : withDefaults(again.call.attributes ?? {})
  }

  /**
   * Sessions that failed over to this node with the lockspace open. Their reclaims cannot wait for this
   * node's lockspace lock.
   */
  #returning(): readonly Opener[] {
    return [...(this.#creator ? [this.#creator] : []), ...this.#openers].filter(
      ({ call }) => call.again === true,
    )
  }

  has(session: number): boolean {
    return this.#members.has(session) || this.#returning().some((one) => one.session === session)
  }

  *listeners(): Iterable<number> {
    for (const [session, { lifecycle }] of this.#members) if (lifecycle) yield session
  }

  // --- sessions -----------------------------------------------------------------------------------

  open(session: number, call: OpenCall): void {
    if (call.again === true) this.#openers.unshift({ session, call })
    else this.#openers.push({ session, call })
    if (this.#state === 'open') this.#admitAll()
    else this.proceed()
  }

  /** Call this at the end of a recovery. */
  proceed(): void {
    if (this.#state !== 'closed') return
    if (this.#openers.length === 0) this.#host.closed(this)
    else if (!this.#host.isRecovering() || this.#returning().length > 0) this.#create() // O4
  }

  leave(session: number, call: number): void {
    const wasMember = this.#members.delete(session)
    if (!wasMember) this.sessionEnded(session)
    if (!wasMember || this.#members.size > 0) this.#reportLeft(session, call)
    else {
      this.#leavers.push({ session, call })
      this.#release()
    }
  }

  sessionEnded(session: number): void {
    this.#openers = this.#openers.filter((opener) => opener.session !== session)
    this.#leavers = this.#leavers.filter((leaver) => leaver.session !== session)
    if (this.#creator?.session === session) this.#creator = undefined
    const wasMember = this.#members.delete(session)
    if (wasMember && this.#members.size === 0) this.#release()
  }

  #reportLeft(session: number, call: number): void {
    this.#host.event(session, { kind: 'space', call, space: this.name, outcome: 'left' })
  }

  // --- the lock of this node ----------------------------------------------------------------------

  onCompletion(completion: Completion): void {
    const { outcome, value } = completion
    const isGranted = outcome === 'granted'
    if (this.#state === 'releasing') this.#onReleased()
    else if (this.#state === 'creating' && isGranted) this.#onExclusive()
    else if (this.#state === 'creating' && outcome === 'denied') this.#join()
    else if (this.#state === 'joining' && isGranted) this.#onJoined(value)
    else if (this.#state === 'repairing' && isGranted) this.#onExclusive()
    else if (this.#state === 'repairing' && outcome === 'deadlock') this.#release()
    else if (this.#state === 'writing' && isGranted) this.#onWritten()
    else this.#onFailed(completion)
  }

  /** The master lets only one node at a time get this far, and only while no node has the lockspace open. */
  #create(): void {
    this.#state = 'creating'
    this.#request('EX')
  }

  /** Waits for the creator to write the attributes. */
  #join(): void {
    this.#state = 'joining'
    this.#request('PR')
  }

  /** Uses `alone`, so that waits for different lockspaces never look like a deadlock. */
  #request(mode: 'EX' | 'PR'): void {
    this.#lock = this.#host.nextNumber()
    this.#host.call(this, {
      kind: 'request',
      call: this.#host.nextNumber(),
      lock: this.#lock,
      resource: { space: '', name: this.name },
      mode,
      noQueue: mode === 'EX',
      useValue: true,
      notify: false,
      alone: true,
    })
  }

  #onExclusive(): void {
    this.#refuseExisting()
    this.#creator = this.#openers.shift()
    if (this.#creator === undefined)
      this.#release() // O2
    else this.#write(withDefaults(this.#creator.call.attributes ?? {}))
  }

  #write(attributes: SpaceAttributes): void {
    this.#state = 'writing'
    this.#attributes = attributes
    this.#convert('PR', { value: encodeAttributes(attributes) })
  }

  #convert(mode: 'EX' | 'PR', value: { readonly value?: Uint8Array }): void {
    const call = this.#host.nextNumber()
    const how = { noQueue: false, queueFair: false, useValue: true, ...value }
    this.#host.call(this, { kind: 'convert', call, lock: this.#lock, mode, ...how })
  }

  #onWritten(): void {
    const creator = this.#creator
    this.#creator = undefined
    this.#state = 'open'
    if (creator !== undefined) this.#enter(creator)
    this.#admitAll()
  }

  #onJoined(value: Value): void {
    if (value?.valid !== true || value.bytes.length === 0) {
      this.#repair()
      return
    }
    const attributes = decodeAttributes(value.bytes)
    if (typeof attributes === 'string') {
      this.#refuseAll(`somebody has this lockspace open, but ${attributes}`)
      this.#release()
      return
    }
    this.#attributes = attributes
    this.#state = 'open'
    this.#admitAll()
  }

  /** The creator has written nothing, so one of the waiting nodes has to. */
  #repair(): void {
    this.#refuseExisting()
    if (this.#openers.length === 0) this.#release()
    else {
      this.#state = 'repairing'
      this.#convert('EX', {})
    }
  }

  #onFailed({ outcome, reason = outcome, mode }: Completion): void {
    if (this.#creator !== undefined) this.#openers.unshift(this.#creator)
    this.#creator = undefined
    this.#refuseAll(`this lockspace could not be opened: ${reason}`)
    if (mode === undefined) this.#onReleased()
    else this.#release() // O2
  }

  #release(): void {
    this.#state = 'releasing'
    const call = this.#host.nextNumber()
    this.#host.call(this, { kind: 'unlock', call, lock: this.#lock })
  }

  #onReleased(): void {
    this.#state = 'closed'
    for (const { session, call } of this.#leavers) this.#reportLeft(session, call)
    this.#leavers = []
    this.proceed()
  }

  // --- admission -------------------------------------------------------------------------------

  #admitAll(): void {
    const openers = this.#openers
    this.#openers = []
    for (const opener of openers) this.#admit(opener)
    if (this.#members.size === 0) this.#release()
  }

  #admit(opener: Opener): void {
    const { call } = opener
    const different = differences(call.attributes ?? {}, this.#attributes)
    if (call.create === 'new') {
      this.#refuse(opener, 'somebody has this lockspace open already, and it was to be new')
    } else if (different !== undefined) {
      this.#refuse(opener, `this lockspace is open with other attributes: ${different}`)
    } else this.#enter(opener)
  }

  /** A session that has asked for `recovery` events gets them until it leaves. */
  #enter({ session, call: { call, lifecycle = false } }: Opener): void {
    const listened = this.#members.get(session)?.lifecycle === true
    this.#members.set(session, { lifecycle: lifecycle || listened })
    this.#host.event(session, {
      kind: 'space',
      call,
      space: this.name,
      outcome: 'opened',
      attributes: this.#attributes,
    })
    if (lifecycle && !listened) this.#host.listens(session, this)
  }

  /** Refuses calls for an existing lockspace, because no node had it open. */
  #refuseExisting(): void {
    while (this.#openers[0]?.call.create === 'existing') {
      const opener = this.#openers.shift()
      if (opener !== undefined) this.#refuse(opener, 'nobody has this lockspace open')
    }
  }

  #refuseAll(reason: string): void {
    for (const opener of this.#openers) this.#refuse(opener, reason)
    this.#openers = []
  }

  #refuse({ session, call }: Opener, reason: string): void {
    this.#host.event(session, refusalOf(call, reason))
  }
}
