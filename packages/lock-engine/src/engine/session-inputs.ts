/**
 * Dispatches session inputs to the tables. Leaving a lockspace may take many turns; that session's later
 * inputs queue behind it, while other sessions proceed.
 */
import { Fifo } from '@holdfast/primitives/internal'
import { reservedSession } from '../model/lock-id.ts'
import { type EngineCall, refusalOf } from '../model/messages.ts'
import type { Job } from '../services/long-work.ts'
import type { LeaveCall } from '../spaces/space.ts'
import type { EngineInput } from './lock-engine.ts'
import { noView, type Tables } from './tables.ts'

type SessionInput = Extract<
  EngineInput,
  {
    readonly kind:
      | 'call'
      | 'session-closed'
      | 'locks-revoked'
      | 'orphan-revoked'
      | 'reclaim'
      | 'reclaims-end'
      | 'session-replaced'
  }
>

/** How many calls of a session may wait. The engine refuses a further one. */
const waitingMax = 10_000

export class SessionInputs {
  readonly #tables: Tables
  /** The sessions that are leaving a lockspace, with their later inputs. */
  readonly #waiting = new Map<number, Fifo<SessionInput>>()

  constructor(tables: Tables) {
    this.#tables = tables
  }

  /** True while the inputs of the session have to wait. */
  isLeaving(session: number): boolean {
    return this.#waiting.size > 0 && this.#waiting.has(session)
  }

  take(input: SessionInput): void {
    if (this.isLeaving(input.session)) {
      this.#wait(input)
      return
    }
    const job = this.#execute(input)
    if (job === undefined) return
    const later = new Fifo<SessionInput>()
    this.#waiting.set(input.session, later)
    this.#tables.begin(this.#inOrder(input.session, job, later))
  }

  #wait(input: SessionInput): void {
    const later = this.#waiting.get(input.session)
    if (input.kind !== 'call' || (later?.length ?? 0) < waitingMax) later?.push(input)
    else {
      const reason = `${waitingMax} calls wait until the session has left a lockspace: try again after that`
      this.#tables.event(input.session, refusalOf(input.call, reason))
    }
  }

  *#inOrder(session: number, first: Job, later: Fifo<SessionInput>): Job {
    yield* first
    for (let input = later.take(); input !== undefined; input = later.take()) {
      yield
      if (input.kind === 'locks-revoked' && this.#hasOthersBelow(session, input.locks)) continue
      yield* this.#execute(input) ?? []
    }
    this.#waiting.delete(session)
  }

  /** True when a request that waited before the revocation has put a further lock below these. */
  #hasOthersBelow(session: number, locks: readonly number[]): boolean {
    const named = new Set(locks)
    const { registry } = this.#tables.holders
    const children = locks.flatMap((lock) => [...(registry.lockOf(session, lock)?.below ?? [])])
    return children.some(({ sessionLock }) => !named.has(sessionLock))
  }

  /** Returns the job of a call that takes long. */
  #execute(input: SessionInput): Job | undefined {
    const { session } = input
    const { reclaims } = this.#tables
    if (input.kind === 'session-replaced') return reclaims.forget(session)
    if (input.kind === 'session-closed' && reclaims.holder.isUnderWay(session))
      return this.#closeUnfinished(session)
    if (input.kind === 'session-closed') this.#close(session)
    else if (input.kind === 'reclaim') reclaims.holder.take(session, input.entries, input.places)
    else if (input.kind === 'reclaims-end') reclaims.holder.end(session)
    else if (
      input.kind === 'call' &&
      this.#tables.holders.registry.sessions.get(session)?.phase === 'replaced'
    )
      return undefined
    else if (input.kind === 'locks-revoked') this.#revoke(session, input.locks)
    else if (input.kind === 'orphan-revoked') this.#revokeOrphan(session, input.lock)
    else if (this.#tables.view === noView) {
      const reason = 'this node has not joined a cluster yet: try again when it has'
      this.#tables.event(session, refusalOf(input.call, reason))
    } else if (input.call.kind === 'leave-space')
      return this.#tables.spaces.leave(session, input.call)
    else this.#call(session, input.call)
    return undefined
  }

  #call(session: number, call: Exclude<EngineCall, LeaveCall>): void {
    const { compact, holders, spaces, queries, reclaims } = this.#tables
    if ('lock' in call) {
      const completion = compact.call(session, call)
      if (completion !== undefined) this.#tables.event(session, completion)
      else if (reclaims.holder.mayRepeat(session, call)) holders.calls.call(session, call)
    } else if (call.kind === 'open-space') spaces.open(session, call)
    else queries.call(session, call)
  }

  #revokeOrphan(session: number, lock: number): void {
    const { masters, holders } = this.#tables
    if (session === reservedSession) masters.placeholders.purge((one) => one.lock === lock)
    else holders.calls.revokeOrphan(session, lock)
  }

  #revoke(session: number, locks: readonly number[]): void {
    for (const lock of locks) this.#tables.compact.expandOne(session, lock)
    this.#tables.holders.calls.revoke(session, locks)
  }

  /** Some reclaims are still unanswered, so only a sweep at the masters can free those locks. */
  *#closeUnfinished(session: number): Job {
    yield* this.#tables.reclaims.forget(session)
    this.#close(session)
  }

  #close(session: number): void {
    const { compact, holders, spaces, queries } = this.#tables
    const locks = holders.compact.of(session)

    this.#tables.reclaims.end(session)
    holders.calls.closeSession(session)
    if (locks !== undefined && locks.size > 0) this.#tables.begin(compact.freeAll(session, locks))
    this.#tables.graph.tasks.forget(session)
    spaces.sessionEnded(session)
    queries.sessionEnded(session)
  }
}
