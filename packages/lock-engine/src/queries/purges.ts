/**
 * Cluster-wide purges: each member frees the orphans that it holds. It replies only after their masters have
 * freed them. If it replied earlier and then shut down, the masters or its next start would keep orphans that
 * were reported as purged.
 */
import type { NodeId } from '@holdfast/primitives'
import type { HeldLock } from '../holder/lock.ts'
import type { SessionCalls } from '../holder/session-calls.ts'
import { isGrantedOrPending } from '../holder/subtree.ts'
import type { Placeholders } from '../master/placeholders.ts'
import type { Reserved } from '../master/reserved.ts'
import { nameBytesMax } from '../model/limits.ts'
import { type EngineCall, refusalOf } from '../model/messages.ts'
import { isMarker, markerSuffix } from '../model/reservation.ts'
import { spaceOf } from '../model/resource-key.ts'
import type { QueryMessage } from '../protocol/query-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import type { ListedReservations, MasteredLocks } from './mastered-locks.ts'

export type PurgeCall = Extract<EngineCall, { readonly kind: 'purge' }>
type PurgeRequest = Extract<QueryMessage, { readonly kind: 'purge-ask' }>
type Reply = Extract<QueryMessage, { readonly kind: 'purge-told' }>

interface Pending {
  readonly session: number
  readonly call: PurgeCall
  readonly waitsFor: Set<NodeId>
  count: number
}

const changedMeanwhile =
  'the cluster has changed meanwhile, and not every node has answered: purge again'

export class Purges {
  readonly #engine: Services & ClusterView
  readonly #calls: SessionCalls
  readonly #placeholders: Placeholders
  readonly #reserved: ListedReservations
  readonly #pending = new Map<number, Pending>()
  #lastRequestId = 0
  /** The purged orphans of this node that are not gone yet, and the answers that wait for them. */
  readonly #releasing = new Set<HeldLock>()
  #answers: { readonly to: NodeId; readonly reply: Reply }[] = []

  constructor(engine: Services & ClusterView, calls: SessionCalls, locks: MasteredLocks) {
    this.#placeholders = locks.masters.placeholders
    this.#reserved = locks.reserved
    this.#engine = engine
    this.#calls = calls
  }

  install(): void {
    for (const { session, call } of this.#pending.values()) {
      this.#engine.event(session, refusalOf(call, changedMeanwhile))
    }
    this.#pending.clear()
    this.#answers = []
  }

  sessionEnded(session: number): void {
    for (const [ask, pending] of this.#pending) {
      if (pending.session === session) this.#pending.delete(ask)
    }
  }

  call(session: number, call: PurgeCall): void {
    const { space, node } = call
    const { purgesMax } = this.#engine.limits
    const members = this.#engine.view.members.map(({ id }) => id)
    const asked = node === undefined ? members : members.filter((id) => id === node)
    const error = spaceError(space)
    if (error !== undefined) this.#engine.event(session, refusalOf(call, error))
    else if (asked.length === 0) {
      const reason = `node ${node} is no member, so it holds no orphans: list the locks to see which node holds them`
      this.#engine.event(session, refusalOf(call, reason))
    } else if (this.#pending.size >= purgesMax) {
      const reason = `this node makes ${purgesMax} purges already: try again later`
      this.#engine.event(session, refusalOf(call, reason))
    } else {
      this.#lastRequestId += 1
      const ask = this.#lastRequestId
      this.#pending.set(ask, { session, call, waitsFor: new Set(asked), count: 0 })
      for (const to of asked) {
        const scope = { ...(space !== undefined && { space }), everywhere: node === undefined }
        this.#engine.send(to, { kind: 'purge-ask', ask, ...scope })
      }
    }
  }

  onAsk(from: NodeId, { ask, space, everywhere }: PurgeRequest): void {
    const isChosen = (one: Reserved): boolean =>
      (space === undefined || space === spaceOf(one.key)) &&
      !(one.key.endsWith(markerSuffix) && isMarker(one.key, one.claim.range))
    if (everywhere === true) this.#placeholders.purgeBackings(isChosen)
    const { left, count } = this.#calls.purge(space)
    for (const lock of left) this.#releasing.add(lock)
    const reserved = this.#placeholders.purge(
      (one) => isChosen(one) && this.#isOwn(one, everywhere),
    )
    this.#answers.push({ to: from, reply: { kind: 'purge-told', ask, count: count + reserved } })
    this.answerIfGone()
  }

  #isOwn(one: Reserved, everywhere = false): boolean {
    // A ticket may be between two masters, but it always has one directory node.
    if (everywhere && one.backing === undefined)
      return this.#engine.directoryOf(one.key) === this.#engine.view.self
    // In a backlog, the node that lists an orphan may never have held it.
    if (!everywhere && one.backing !== undefined && this.#placeholders.isBacklog)
      return one.backing.replacement === one
    return this.#reserved.isListedHere(one)
  }

  /** The master of a lock has answered, or the lock is gone. */
  onAnswered(lock: HeldLock): void {
    if (this.#releasing.size === 0 || isGrantedOrPending(lock)) return
    if (this.#releasing.delete(lock)) this.answerIfGone()
  }

  answerIfGone(): void {
    if (this.#releasing.size > 0) return
    if (this.#placeholders.unwanted.size > 0) return
    for (const { to, reply } of this.#answers.splice(0)) this.#engine.send(to, reply)
  }

  onReply(from: NodeId, { ask, count }: Reply): void {
    const pending = this.#pending.get(ask)
    if (pending?.waitsFor.delete(from) !== true) return
    pending.count += count
    if (pending.waitsFor.size > 0) return
    this.#pending.delete(ask)
    const { session, call } = pending
    this.#engine.event(session, { kind: 'purged', call: call.call, count: pending.count })
  }
}

function spaceError(space: string | undefined): string | undefined {
  if (space === undefined || (space.length > 0 && space.length <= nameBytesMax)) return undefined
  return `a lockspace name has 1 to ${nameBytesMax} bytes`
}
