/** The front desk as one connection sees it. Calls go in only as `decide` allows, and events come out as `visibleTo` allows. */
import type { LockEngine } from '@holdfast/lock-engine'
import {
  refusalOf,
  type SessionCall,
  type SessionEvent,
  textOfName,
  visible,
} from '@holdfast/session'
import { queueMicrotask } from '@holdfast/transport/timers'
import type { ClientDesk, FrontDesk, OnEvents, Pace, SessionLabel } from '../gateway/front-desk.ts'
import type { NodeInput, SessionNumber } from '../machine/index.ts'
import type { NodeEvent } from '../options/events.ts'
import { type Caller, decide } from './decide.ts'
import { User } from './user.ts'
import type { Login, Users } from './users.ts'
import { type Viewer, visibleTo, withoutHiddenSearch } from './visible.ts'

/** The parts of one start of the node that its guards use. */
export interface GuardedNode {
  readonly desk: FrontDesk
  put(input: NodeInput): void
  engine(): Pick<LockEngine, 'placeOf'> | undefined
  tell(event: NodeEvent): void
}

/** What the desks of all connections share. */
export interface Guard extends GuardedNode {
  users(): Users
  /** The desks that have a session, by the name of their user. */
  readonly open: Map<string, Set<GuardedDesk>>
}

/** The front desk knows no session with this number, and ignores its calls. */
const NO_SESSION: SessionNumber = 0

export class GuardedDesk implements ClientDesk, Caller, Viewer {
  user: User
  readonly #guard: Guard
  /** `undefined` when the file has lost the token during the handshake. */
  readonly #login: Login | undefined
  #session = NO_SESSION
  #from: string | undefined
  #onEvents: OnEvents | undefined

  constructor(guard: Guard, login: Login | undefined) {
    const name = login?.user ?? ''
    this.#guard = guard
    this.#login = login
    this.user = new User({ name })
  }

  open(program: SessionLabel, onEvents: OnEvents, pace?: Pace): SessionNumber {
    const { desk, open, tell } = this.#guard
    const [login, user] = [this.#login, this.userOf(this.user.name)]
    const others = open.get(this.user.name) ?? new Set()
    if (login === undefined || user === undefined || others.size >= user.sessionsMax) {
      const detail = whyNoSession(user)
      tell({ kind: 'client-turned-away', client: user?.name ?? program.label, reason: detail })
      queueMicrotask(() => onEvents([{ kind: 'closed', reason: 'refused', detail }]))
      return NO_SESSION
    }
    open.set(user.name, others.add(this))
    this.#from = program.from
    this.#onEvents = onEvents
    this.#session = desk.open({ ...program, login }, (events) => this.#show(events), pace)
    this.#become(user)
    return this.#session
  }

  call(session: SessionNumber, call: SessionCall): void {
    const forbidden = decide(this, call)
    if (forbidden === undefined) {
      this.#logAction(call)
      this.#guard.desk.call(session, withoutHiddenSearch(this.user, call))
      return
    }
    this.#guard.tell({ kind: 'forbidden', ...this.#who(), call: call.kind, ...forbidden })
    this.#onEvents?.([refusalOf(call, forbidden.reason, 'forbidden')])
  }

  gone(session: SessionNumber): void {
    this.#leave()
    this.#guard.desk.gone(session)
  }

  abandon(session: SessionNumber): void {
    this.#leave()
    this.#guard.desk.abandon(session)
  }

  /** Takes the rights of the new file. The session stays when only its token or a right has gone. */
  onUsersChanged(): void {
    const { name } = this.user
    const user = this.userOf(name)
    this.#become(user ?? new User({ name }))
    if (user !== undefined) return
    const detail = `the access file has no user ${name} any more`
    this.#guard.put({ kind: 'session-revoked', session: this.#session, detail })
  }

  placeOf(lock: number): ReturnType<Caller['placeOf']> {
    return this.#guard.engine()?.placeOf(this.#session, lock)
  }

  userOf(name: string): User | undefined {
    return this.#guard.users().get(name)
  }

  #become(user: User): void {
    const { name, locksMax } = user
    if (locksMax !== this.user.locksMax) {
      this.#guard.put({ kind: 'session-quota', session: this.#session, user: name, locksMax })
    }
    this.user = user
  }

  #show(events: readonly SessionEvent[]): void {
    this.#onEvents?.(visibleTo(this, events))
    if (events.at(-1)?.kind === 'closed') this.#leave()
  }

  #leave(): void {
    const { open } = this.#guard
    const others = open.get(this.user.name)
    others?.delete(this)
    if (others?.size === 0) open.delete(this.user.name)
    this.#onEvents = undefined
  }

  #logAction(call: SessionCall): void {
    const action = actionOf(call)
    if (action === undefined) return
    this.#guard.tell({ kind: 'operator-action', ...this.#who(), action: visible(action) })
  }

  #who(): Login & { readonly from?: string } {
    const { user = '', tokenId = '' } = this.#login ?? {}
    return { user, tokenId, ...(this.#from === undefined ? {} : { from: this.#from }) }
  }
}

function whyNoSession(user: User | undefined): string {
  if (user === undefined) return 'the access file does not have this token any more'
  const quota = `user ${user.name} has used up its quota of sessions at this node (${user.sessionsMax})`
  return `${quota}: close one, or ask an operator for a higher quota`
}

/** The words for a call that changes more than the caller's own session. */
function actionOf(call: SessionCall): string | undefined {
  if (call.kind === 'order') return call.order
  if (call.kind === 'revoke') return `revoke ${call.target}`
  if (call.kind !== 'purge') return undefined
  return `purge ${call.space === undefined ? 'all lockspaces' : textOfName(call.space)}`
}
