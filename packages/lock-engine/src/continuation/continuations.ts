/**
 * Routes the calls and messages of continuations to this node's heirs and former sessions. An heir continues a former
 * session on any node, and inherits its locks. The session itself never moves; only its locks do:
 *
 *   program ── continue ─────► heir ────── session-ask ──► former session      heir-sessions.ts
 *                               │  ◄── session-lock, ... ──────┘               former-sessions.ts
 *                               └── adoption of exactly that lock ──► master   ../master/adoptions.ts
 *
 * `adoptions.ts` explains where the lock is at each moment, and why no other request is granted in between.
 * `AwaitedPlaces` explains how a waiting request keeps its place.
 */
import { type NodeId, unreachable } from '@holdfast/primitives'
import type { HolderTable } from '../holder/holder-table.ts'
import type { HeldLock } from '../holder/lock.ts'
import type { ContinuationMessage } from '../protocol/continuation-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import { type FormerOrders, FormerSessions } from './former-sessions.ts'
import { type ContinueCall, type HeirOrders, HeirSessions } from './heir-sessions.ts'

export class Continuations {
  readonly #formers: FormerSessions
  readonly #heirs: HeirSessions

  constructor(
    engine: Services & ClusterView,
    holders: HolderTable,
    orders: FormerOrders & HeirOrders,
  ) {
    this.#formers = new FormerSessions(engine, holders, {
      ...orders,
      tell: (what, session) => {
        // A session that is continued stops being an heir, because its own heir asks for the outstanding locks.
        // Otherwise this node could send `session-taken` too early, and the older session's node would free these locks.
        this.#heirs.sessionEnded(session)
        orders.tell(what, session)
      },
    })
    this.#heirs = new HeirSessions(engine, holders, orders)
  }

  call(session: number, call: ContinueCall): void {
    this.#heirs.call(session, call)
  }

  onMessage(from: NodeId, message: ContinuationMessage): void {
    switch (message.kind) {
      case 'session-ask':
        this.#formers.onAsk(from, message)
        break
      case 'session-lock':
        this.#heirs.onLock(from, message)
        break
      case 'session-wait':
        this.#heirs.onWait(from, message)
        break
      case 'session-told':
        this.#heirs.onTold(from, message)
        break
      case 'session-taken':
        this.#formers.onTaken(from, message)
        break
      default:
        unreachable(message)
    }
  }

  /** The master of a lock has answered, or the lock is gone. */
  onAnswered(lock: HeldLock): void {
    this.#formers.onAnswered(lock)
    this.#heirs.onAnswered(lock)
  }

  dropUnusedPlaces(session: number): void {
    this.#heirs.dropUnusedPlaces(session)
  }

  sessionEnded(session: number): void {
    this.#formers.sessionEnded(session)
    this.#heirs.sessionEnded(session)
  }

  install(lost: ReadonlySet<NodeId>): void {
    this.#formers.install(lost)
    this.#heirs.install(lost)
  }
}
