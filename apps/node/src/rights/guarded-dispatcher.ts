/**
 * Wraps the session dispatcher with access control for one connection. `authorize` checks incoming calls, and
 * `visibleTo` redacts outgoing events.
 */
import type { LockEngine } from '@holdfast/lock-engine'
import type { Millis } from '@holdfast/primitives'
import { type SessionCall, type SessionEvent, textOfName } from '@holdfast/session'
import { refusalOf, visible } from '@holdfast/session/internal'
import { clearTimeout, queueMicrotask, setTimeout } from '@holdfast/transport/timers'
import type {
  ClientDispatcher,
  FlowControl,
  Frame,
  OnEvents,
  SessionLabel,
} from '../gateway/session-dispatcher.ts'
import type { NodeInput, SessionNumber } from '../machine/index.ts'
import type { NodeEvent } from '../options/events.ts'
import { authorize, type Caller, type Forbidden } from './authorize.ts'
import { LostRights, type RestrictedSession } from './lost-rights.ts'
import { PresentedToken } from './presented-token.ts'
import { visibleTo, withoutHiddenSearch } from './redact.ts'
import type { Viewer } from './redactor.ts'
import { QuotaSlot, quotaExceededMessage } from './session-quota.ts'
import { User } from './user.ts'
import type { Login, Users } from './users.ts'

/** The parts of an incarnation that access control depends on. */
export interface GuardedNode {
  readonly dispatcher: ClientDispatcher
  put(input: NodeInput): void
  engine(): Pick<LockEngine, 'placeOf' | 'placesOf'> | undefined
  notify(event: NodeEvent): void
}

/** State shared by all guarded connections. */
export interface Guard extends GuardedNode {
  users(): Users
  readonly open: Set<GuardedDispatcher>
  /** The connections of each user, by its name. */
  readonly slots: Map<string, Set<QuotaSlot>>
}

/** Creates the access control state that all connections of a node share. */
export function createGuard(node: GuardedNode, users: () => Users): Guard {
  return { ...node, users, open: new Set(), slots: new Map() }
}

/** Applies a new version of the access file to all open connections. */
export function applyUsers(guard: Guard): void {
  guard.put({ kind: 'access-read', digest: guard.users().digest })
  for (const dispatcher of guard.open) dispatcher.onUsersChanged()
}

/** The dispatcher never assigns this session number, and ignores calls for it. */
const NO_SESSION: SessionNumber = 0
const NO_TOKEN = 'the access file does not have this token any more'
/**
 * When the user is at its quota, a connection has this long to show that it needs no session.
 */
const FIRST_CALL_MS: Millis = 2_000

/** A connection that gets no session until its first calls reveal its purpose. */
interface Waiting {
  readonly open: () => void
  readonly timer: NodeJS.Timeout
  /** The last `introduce` and the last `ping`. */
  readonly calls: Map<string, SessionCall>
}

/** Enforces a user's rights and quotas on one client connection. */
export class GuardedDispatcher implements ClientDispatcher, RestrictedSession, Viewer {
  user: User
  readonly #guard: Guard
  /** `undefined` if the token was removed from the file during the handshake. */
  readonly #token: PresentedToken | undefined
  #session = NO_SESSION
  #program: SessionLabel = { label: '' }
  /** `undefined` once closed. */
  #onEvents: OnEvents | undefined
  #slot: QuotaSlot | undefined
  #waiting: Waiting | undefined
  /** Created once the session might hold something in a lockspace that its user may not lock. */
  #lost: LostRights | undefined

  constructor(guard: Guard, tokenName: string | undefined) {
    const login = guard.users().loginOf(tokenName)
    this.#guard = guard
    this.#token = login && new PresentedToken(tokenName ?? '', login)
    this.user = new User({ name: login?.user ?? '' })
  }

  get login(): Login | undefined {
    return this.#token?.login
  }

  /** The session may open later, so the other methods ignore the number that they get. */
  open(program: SessionLabel, onEvents: OnEvents, flowControl?: FlowControl): SessionNumber {
    const { open, slots, users } = this.#guard
    const user = this.userOf(this.user.name)
    this.#program = program
    this.#onEvents = onEvents
    if (user === undefined) {
      this.#turnAway(NO_TOKEN)
      return NO_SESSION
    }
    this.user = user
    this.#token?.compare(users())
    const others = slots.getOrInsertComputed(user.name, () => new Set())
    open.add(this)
    this.#slot = new QuotaSlot(others)
    const refusal = this.#slot.begin(user)
    if (refusal !== undefined) this.#turnAway(refusal)
    else if (this.#slot.isAdmitted) this.#openSession(flowControl)
    else {
      const timer = setTimeout(
        () => this.#turnAway(quotaExceededMessage(user)),
        FIRST_CALL_MS,
      ).unref()
      this.#waiting = { open: () => this.#openSession(flowControl), timer, calls: new Map() }
    }
    return this.#session
  }

  #openSession(flowControl: FlowControl | undefined): void {
    const { login, user } = this
    const program = { ...this.#program, ...(login && { login }), mayAdminister: user.isAdmin }
    this.#session = this.#guard.dispatcher.open(
      program,
      (events) => this.#show(events),
      flowControl,
    )
    if (Number.isFinite(this.user.locksMax)) this.#putQuota()
  }

  call(_: SessionNumber, call: SessionCall, frame?: Frame): void {
    const refusal = this.#slot?.onCall(call, this.user)
    if (refusal !== undefined) this.#turnAway(refusal)
    else if (this.#waiting === undefined) this.#authorize(call, frame)
    else this.#onFirstCall(this.#waiting, call)
  }

  #onFirstCall({ open, timer, calls }: Waiting, call: SessionCall): void {
    calls.set(call.kind, call)
    if (this.#slot?.isAdmitted !== true) return
    clearTimeout(timer)
    this.#waiting = undefined
    open()
    for (const one of calls.values()) this.#authorize(one)
  }

  #authorize(call: SessionCall, frame?: Frame): void {
    if (this.#session === NO_SESSION || this.#lost?.takeWithheld(call) === true) return
    if (call.kind === 'ping' && call.tokenDigest !== undefined) this.#onToken(call.tokenDigest)
    const forbidden = authorize(this, call)
    if (forbidden === undefined) {
      const action = actionOf(call)
      if (action !== undefined) this.#logAction(action)
      // The completion of an uncontended call names nobody else, so it needs no `#show`.
      const isShownAsIs = this.#lost === undefined && call.kind !== 'ping'
      this.pass(withoutHiddenSearch(this.user, call), isShownAsIs ? frame : undefined)
      return
    }
    this.#lost ??= new LostRights(this)
    if (this.#lost.takeForbidden(call, forbidden)) return
    this.#logRefusal(call.kind, forbidden)
    this.notify(refusalOf(call, forbidden.reason, 'forbidden'))
  }

  pass(call: SessionCall, frame?: Frame): void {
    this.#guard.dispatcher.call(this.#session, call, frame)
  }

  notify(event: SessionEvent): void {
    this.#onEvents?.([event])
  }

  withhold(locks: readonly number[], forbidden: Forbidden): void {
    const detail = `user ${this.user.name} has lost the right to this lockspace, so the lock could not fail over with its session`
    this.#logRefusal('reclaim', forbidden)
    this.#guard.put({ kind: 'locks-withheld', session: this.#session, locks, detail })
  }

  gone(_: SessionNumber, isDead: boolean): void {
    this.#leave()
    this.#guard.dispatcher.gone(this.#session, isDead)
  }

  abandon(): void {
    this.#leave()
    this.#guard.dispatcher.abandon(this.#session)
  }

  /**
   * Applies a reloaded access file. The session survives the removal of its token or a permission, but not of
   * its user.
   */
  onUsersChanged(): void {
    const before = this.user
    const user = this.userOf(before.name)
    this.user = user ?? new User({ name: before.name })
    this.#token?.compare(this.#guard.users())
    // Otherwise a removed token could begin a session later.
    const hasNoSession = this.#waiting !== undefined || this.#slot?.isSide === true
    if (hasNoSession && this.#token?.isRemoved === true) this.#turnAway(NO_TOKEN)
    else if (user === undefined) {
      const detail = `the access file has no user ${before.name} any more`
      this.#guard.put({ kind: 'session-revoked', session: this.#session, detail })
    } else if (this.#session !== NO_SESSION) this.#onRightsChanged(before)
  }

  #onRightsChanged(before: User): void {
    this.#putToken()
    if (this.user.locksMax !== before.locksMax) this.#putQuota()
    if (this.user.locksAllOf(before)) return
    this.#lost ??= new LostRights(this)
    this.#lost.onLoss()
  }

  placeOf(lock: number): ReturnType<Caller['placeOf']> {
    return this.#guard.engine()?.placeOf(this.#session, lock)
  }

  placesOf(owner?: string): ReturnType<RestrictedSession['placesOf']> {
    return this.#guard.engine()?.placesOf(this.#session, owner) ?? []
  }

  userOf(name: string): User | undefined {
    return this.#guard.users().get(name)
  }

  #onToken(digest: string): void {
    if (this.#token?.replace(digest, this.#guard.users()) === true) this.#putToken()
  }

  #putToken(): void {
    if (this.#token === undefined) return
    const { login, isRemoved } = this.#token
    const { tokenId } = login
    this.#guard.put({ kind: 'session-token', session: this.#session, tokenId, isRemoved })
  }

  #putQuota(): void {
    const { name, locksMax } = this.user
    this.#guard.put({ kind: 'session-quota', session: this.#session, user: name, locksMax })
  }

  #show(given: readonly SessionEvent[]): void {
    const lost = this.#lost
    const events = lost === undefined ? given : given.flatMap((event) => lost.eventsFor(event))
    this.#onEvents?.(visibleTo(this, this.#withTokenRequest(events)))
    if (events.at(-1)?.kind === 'closed') this.#leave()
  }

  #withTokenRequest(events: readonly SessionEvent[]): readonly SessionEvent[] {
    const pong = events.find((event) => event.kind === 'pong')
    if (pong === undefined || this.#token?.takeTokenRequest() !== true) return events
    return events.map((event) => (event === pong ? { ...pong, wantsToken: true } : event))
  }

  /** Ends a connection on which no lock relies. */
  #turnAway(detail: string): void {
    const onEvents = this.#onEvents
    const client = this.user.name || this.#program.label
    this.#guard.notify({ kind: 'client-turned-away', client, reason: detail })
    this.gone(this.#session, false)
    this.#session = NO_SESSION
    queueMicrotask(() => onEvents?.([{ kind: 'closed', reason: 'refused', detail }]))
  }

  #leave(): void {
    this.#guard.open.delete(this)
    this.#slot?.leave()
    clearTimeout(this.#waiting?.timer)
    this.#slot = undefined
    this.#waiting = undefined
    this.#onEvents = undefined
  }

  #logRefusal(call: SessionCall['kind'], forbidden: Forbidden): void {
    this.#guard.notify({ kind: 'forbidden', ...this.#who(), call, ...forbidden })
  }

  #logAction(action: string): void {
    this.#guard.notify({ kind: 'operator-action', ...this.#who(), action: visible(action) })
  }

  #who(): Login & { readonly from?: string } {
    const [{ user = '', tokenId = '' } = {}, { from }] = [this.login, this.#program]
    return { user, tokenId, ...(from === undefined ? {} : { from }) }
  }
}

/** The audit log description of a call that affects more than the caller's own session. */
function actionOf(call: SessionCall): string | undefined {
  if (call.kind === 'order') return call.order
  if (call.kind === 'revoke') return `revoke ${call.target}`
  if (call.kind !== 'purge') return undefined
  return `purge ${call.space === undefined ? 'all lockspaces' : textOfName(call.space)}`
}
