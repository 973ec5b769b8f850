/**
 * Cluster-wide queries and purges.
 *
 *     session ── query ──► requester ── query-ask ──► responder, at each member in turn
 *                              └◄────── query-told ─────┘
 *     session ── purge ──► purges ───── purge-ask ──► every member at once
 *
 * A view change aborts pending queries and purges: their sessions get a refusal with a reason.
 */
import type { Instant, NodeId } from '@holdfast/primitives'
import { unreachable } from '@holdfast/primitives/internal'
import type { HeldLock } from '../holder/lock.ts'
import type { SessionCalls } from '../holder/session-calls.ts'
import type { QueryMessage } from '../protocol/query-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import type { MasteredLocks } from './mastered-locks.ts'
import { NodeNames } from './node-names.ts'
import { type PurgeCall, Purges } from './purges.ts'
import type { QueryCall } from './query-call.ts'
import { QueryRequester } from './requester.ts'
import { QueryResponder } from './responder.ts'

export class Queries {
  readonly #engine: Services & ClusterView
  readonly #names = new NodeNames()
  readonly #responder: QueryResponder
  readonly #requester: QueryRequester
  readonly #purges: Purges

  constructor(engine: Services & ClusterView, locks: MasteredLocks, calls: SessionCalls) {
    this.#engine = engine
    this.#responder = new QueryResponder(engine, locks)
    this.#requester = new QueryRequester(engine, this.#names)
    this.#purges = new Purges(engine, calls, locks)
  }

  install(): void {
    this.#names.install(this.#engine.view)
    this.#responder.install()
    this.#requester.install()
    this.#purges.install()
  }

  tick(): void {
    this.#responder.tick()
  }

  deadline(): Instant | undefined {
    return this.#responder.deadline()
  }

  call(session: number, call: QueryCall | PurgeCall): void {
    if (call.kind === 'query') this.#requester.call(session, call)
    else this.#purges.call(session, call)
  }

  onAnswered(lock: HeldLock): void {
    this.#purges.onAnswered(lock)
  }

  onReservationEnded(): void {
    this.#purges.answerIfGone()
  }

  sessionEnded(session: number): void {
    this.#requester.sessionEnded(session)
    this.#purges.sessionEnded(session)
  }

  /** Takes a message of a member that has installed the same view. */
  onMessage(from: NodeId, message: QueryMessage): void {
    switch (message.kind) {
      case 'query-ask':
        this.#responder.onAsk(from, message)
        break
      case 'query-told':
        this.#requester.onReply(from, message)
        break
      case 'purge-ask':
        this.#purges.onAsk(from, message)
        break
      case 'purge-told':
        this.#purges.onReply(from, message)
        break
      default:
        unreachable(message)
    }
  }
}
