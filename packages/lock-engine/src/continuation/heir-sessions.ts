/**
 * The *heirs* of this node: sessions that continue a former session. An heir asks for the former session's locks. The heir
 * then adopts each offered lock, and names it to the master by its holder and its number.
 *
 *   continue ──► session-ask to the node of the former session
 *   session-lock ──► an adoption at the master ──► inherited
 *   session-told, and each adoption has ended ──► continued
 *   each waiting request has its place (`awaited-places.ts`) ──► session-taken to the former node
 *
 * An adopted lock keeps its mode, range, token, owner and priority. No other request is granted in between, because
 * the former holder keeps the lock until the master has given it to the new one.
 *
 * A session may also want backups of some locks, while the other session goes on. The steps are the same, without
 * the last message. The master then knows two locks that do not conflict.
 */
import type { NodeId } from '@holdfast/primitives'
import type { HolderTable } from '../holder/holder-table.ts'
import type { HeldLock } from '../holder/lock.ts'
import type { EngineCall } from '../model/messages.ts'
import { ownRange } from '../model/range.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { ownBytes } from '../model/value-block.ts'
import type {
  ContinuationMessage,
  OfferedLock,
  OfferedPlace,
} from '../protocol/continuation-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import { AwaitedPlaces, isWaiting } from './awaited-places.ts'

export type ContinueCall = Extract<EngineCall, { readonly kind: 'continue' }>
type Told = Extract<ContinuationMessage, { readonly kind: 'session-told' }>

export interface HeirOrders {
  /** Makes the usual records for the lone lock on the root of that resource, if there is one. */
  unfoldRoot(key: ResourceKey): void
}

/** An offer that waits, and the continuation that has brought it. */
type Postponed = readonly [source: Continuation, offer: OfferedLock]

interface Continuation {
  readonly session: number
  /** The former session goes on, and this one gets backups. */
  readonly backups: boolean
  /** True when the session wants no more backups, because it inherits all locks. */
  isObsolete?: boolean
  readonly call: number
  /** The node of the former session; `undefined` when it is lost. */
  node: NodeId | undefined
  readonly former: number
  /**
   * Locks for which the master has not answered yet, by the session's number. These are adoptions, and backups whose unlock
   * must end before the adoption of the same number.
   */
  readonly adopting: Map<number, HeldLock>
  /**
   * Locks that cannot be adopted yet. A session that breaks while it continues another one has offered what it
   * had got already. So a lock may come before the lock above it, or from both at once. The key is the number
   * of the lock whose adoption they wait for.
   */
  readonly postponed: Map<number, Postponed[]>
  /**
   * The numbers of offered locks that this session did not get. Another heir may be adopting them, and may not have
   * heard of its grant. So the former session has to keep them (A1), and gets no `session-taken`.
   */
  readonly missing: Set<number>
  /** The final answer of the former node; `undefined` until it comes. */
  isKnown: boolean | undefined
  readonly places: AwaitedPlaces
  /** True when the session has heard `continued`. Then only places are awaited. */
  isTold?: boolean
}

export class HeirSessions {
  readonly #engine: Services & ClusterView
  readonly #holders: HolderTable
  readonly #orders: HeirOrders
  /**
   * The continuations, by the heir. A session may continue several others, after several broken
   * connections.
   */
  readonly #underWay = new Map<number, Set<Continuation>>()

  constructor(engine: Services & ClusterView, holders: HolderTable, orders: HeirOrders) {
    this.#orders = orders
    this.#engine = engine
    this.#holders = holders
  }

  call(session: number, { call, session: name, ticket, locks }: ContinueCall): void {
    if (locks === undefined) this.#useBackups(session)
    const { node, former = 0 } = this.#find(name) ?? {}
    // A program that asks again and again must not fill the memory with places.
    for (const one of this.#underWay.get(session) ?? []) {
      if (one.isTold === true && one.node === node && one.former === former) this.#end(one)
    }
    const all = this.#underWay.get(session) ?? new Set()
    this.#underWay.set(session, all)
    all.add({
      session,
      backups: locks !== undefined,
      call,
      node,
      former,
      adopting: new Map(),
      postponed: new Map(),
      missing: new Set(),
      isKnown: node === undefined ? false : undefined,
      places: new AwaitedPlaces(this.#holders, session),
    })
    if (node === undefined) {
      this.#goOn(session)
      return
    }
    const named = locks === undefined ? {} : { locks }
    this.#engine.send(node, { kind: 'session-ask', former, heir: session, call, ticket, ...named })
  }

  /**
   * The session uses its backups now. A later backup would stay unused for ever, so the session inherits those locks instead.
   */
  #useBackups(session: number): void {
    this.#holders.useBackups(session)
    for (const one of this.#underWay.get(session) ?? []) one.isObsolete = one.backups
  }

  /** Finds a session by the name in its `opened` event, as `n1/3`. */
  #find(name: string): { readonly node: NodeId; readonly former: number } | undefined {
    const slash = name.lastIndexOf('/')
    const member = this.#engine.view.members.find((one) => one.name === name.slice(0, slash))
    const former = Number(name.slice(slash + 1))
    if (member === undefined || !Number.isSafeInteger(former) || former < 1) return undefined
    return { node: member.id, former }
  }

  #of(from: NodeId, { heir, call }: Told | OfferedLock | OfferedPlace): Continuation | undefined {
    for (const one of this.#underWay.get(heir) ?? []) {
      if (one.node === from && one.call === call) return one
    }
    return undefined
  }

  onLock(from: NodeId, offer: OfferedLock): void {
    const continuation = this.#of(from, offer)
    if (continuation !== undefined && !continuation.isObsolete)
      this.#onOffer(continuation, [continuation, offer])
  }

  onWait(from: NodeId, offer: OfferedPlace | OfferedLock): void {
    const { joined = 0 } = this.#engine.view.members.find(({ id }) => id === from) ?? {}
    const placeholder = { holder: from, lock: offer.lock, joined }
    this.#of(from, offer)?.places.add(offer.sessionLock, placeholder)
  }

  dropUnusedPlaces(session: number): void {
    for (const one of this.#underWay.get(session) ?? []) {
      if (one.isTold !== true) continue
      one.places.dropUnused()
      this.#endIfDone(one)
    }
  }

  onTold(from: NodeId, message: Told): void {
    const continuation = this.#of(from, message)
    if (continuation === undefined) return
    continuation.isKnown = message.isKnown
    if (message.isOver === true) continuation.places.clear()
    this.#goOn(message.heir)
  }

  /** The master of a lock has answered, or the lock is gone. */
  onAnswered(lock: HeldLock): void {
    const underWay = this.#underWay.get(lock.session)
    if (underWay === undefined) return
    for (const one of underWay) {
      one.places.advance(lock)
      if (one.isTold === true) this.#endIfDone(one)
    }
    if (lock.pending !== undefined || lock.unlock !== undefined) return
    const all = [...underWay]
    const by = all.find(({ adopting }) => adopting.get(lock.sessionLock) === lock)
    if (by === undefined) return
    by.adopting.delete(lock.sessionLock)
    if (lock.granted === undefined) by.missing.add(lock.sessionLock)
    else for (const { missing } of all) missing.delete(lock.sessionLock)
    this.#tell(lock)
    for (const continuation of all) this.#retryOffers(continuation, lock.sessionLock)
    this.#goOn(lock.session)
  }

  /** Ends the continuations that are done. */
  #goOn(session: number): void {
    const all = [...(this.#underWay.get(session) ?? [])]
    // A backup on its way may be below a lock that the program unlocks after `continued`.
    if (all.some(({ isObsolete, adopting }) => isObsolete && adopting.size > 0)) return
    // The session may have got the lock above by a request of its own.
    for (const one of all.every(isAnswered) ? all : []) {
      for (const awaited of [...one.postponed.keys()]) this.#retryOffers(one, awaited)
    }
    const isLast = all.every(isAnswered)
    const untold = all.find(({ isKnown, backups }) => isKnown === undefined && !backups)
    for (const continuation of all) {
      if (untold !== undefined) passPostponed(continuation, untold)
      if (isLast) dropPostponed(continuation)
      this.#endIfDone(continuation)
    }
  }

  /** Adopts the lock, or keeps it until that is possible. */
  #onOffer({ session, adopting, postponed }: Continuation, offered: Postponed): void {
    const [{ node }, offer] = offered
    const { sessionLock, parent = sessionLock } = offer
    const all = [...(this.#underWay.get(session) ?? [])]
    const isAdopting = all.some((one) => one.adopting.has(sessionLock))
    const own = isAdopting ? undefined : this.#holders.registry.lockOf(session, sessionLock)
    // The program has asked again, because it has not heard of this grant. So its request is the next one.
    if (own !== undefined && node !== undefined && isWaiting(own)) this.onWait(node, offer)
    // A lock that is being unlocked is a backup which the program gives back.
    const backup = own?.unlock === undefined ? undefined : own
    if (backup !== undefined) adopting.set(sessionLock, backup)
    const isUnderWay = isAdopting || backup !== undefined
    if (isUnderWay || !this.#hasParent(session, offer)) {
      postpone(postponed, isUnderWay ? sessionLock : parent, offered)
      return
    }
    // The offered lock may have ended long ago, and its name may have a lone lock here by now (L1).
    this.#orders.unfoldRoot(offer.key)
    const lock = node === undefined ? undefined : this.#holders.calls.inherit(session, node, offer)
    if (lock !== undefined) adopting.set(sessionLock, lock)
  }

  /** True when the session holds the lock above this one and is not unlocking it, or there is none above it. */
  #hasParent(session: number, { parent }: OfferedLock): boolean {
    if (parent === undefined) return true
    const above = this.#holders.registry.lockOf(session, parent)
    return above?.granted !== undefined && above.unlock === undefined
  }

  #retryOffers(continuation: Continuation, awaited: number): void {
    const waiting = continuation.postponed.get(awaited) ?? []
    continuation.postponed.delete(awaited)
    if (continuation.isObsolete) return
    for (const offered of waiting) this.#onOffer(continuation, offered)
  }

  #tell({ session, sessionLock, granted: mode, token, range, value }: HeldLock): void {
    if (mode === undefined) return
    const { block } = value
    this.#engine.event(session, {
      kind: 'inherited',
      lock: sessionLock,
      mode,
      ...(token === undefined ? {} : { token }),
      ...(range === undefined ? {} : { range: ownRange(range) }),
      ...(block === undefined ? {} : { value: { ...block, bytes: ownBytes(block.bytes) } }),
    })
  }

  #endIfDone(continuation: Continuation): void {
    const { session, call, adopting, postponed, isKnown, isTold, places } = continuation
    if (isKnown === undefined || adopting.size + postponed.size > 0) return
    if (isTold !== true) this.#engine.event(session, { kind: 'continued', call, isKnown })
    continuation.isTold = true
    if (places.isEmpty && !this.#mayGetMissing(continuation)) this.#end(continuation)
  }

  /** True while another former session may still offer the locks that this one could not give. */
  #mayGetMissing({ session, missing }: Continuation): boolean {
    return missing.size > 0 && ![...(this.#underWay.get(session) ?? [])].every(isAnswered)
  }

  #end(continuation: Continuation): void {
    const { session, call, node, former, isKnown, backups, missing } = continuation
    const all = this.#underWay.get(session)
    all?.delete(continuation)
    // `install` does not find this continuation any more, so its postponed offers must not count.
    continuation.node = undefined
    if (all?.size === 0) this.#underWay.delete(session)
    if (!isKnown || node === undefined || backups || missing.size > 0) return
    this.#engine.send(node, { kind: 'session-taken', former, heir: session, call })
  }

  sessionEnded(session: number): void {
    for (const one of this.#underWay.get(session) ?? []) if (one.isTold === true) this.#end(one)
    this.#underWay.delete(session)
  }

  /** A lost node offers nothing more. Its locks are lost with it, so nothing has to be freed. */
  install(lost: ReadonlySet<NodeId>): void {
    for (const [session, all] of [...this.#underWay]) {
      for (const continuation of all) {
        const { node } = continuation
        if (node === undefined || !lost.has(node)) continue
        continuation.node = undefined
        continuation.isKnown ??= false
        continuation.places.clear()
      }
      this.#goOn(session)
    }
  }
}

/** True when the former node and all masters have answered. */
function isAnswered({ isKnown, adopting }: Continuation): boolean {
  return isKnown !== undefined && adopting.size === 0
}

function postpone(postponed: Continuation['postponed'], awaited: number, offered: Postponed): void {
  const waiting = postponed.get(awaited) ?? []
  waiting.push(offered)
  postponed.set(awaited, waiting)
}

/**
 * Lets the offers of an answered continuation wait in one whose node has not answered, so that the program hears the first
 * answer. The program may ask for an older session only then, and the other node may answer only after that.
 */
function passPostponed(from: Continuation, to: Continuation): void {
  if (from.backups || !isAnswered(from)) return
  for (const [awaited, offers] of from.postponed)
    for (const offered of offers) postpone(to.postponed, awaited, offered)
  dropPostponed(from)
}

/** The lock above these locks is lost, or another heir has it. */
function dropPostponed({ postponed, missing }: Continuation): void {
  for (const offers of postponed.values())
    for (const [, { sessionLock }] of offers) missing.add(sessionLock)
  postponed.clear()
}
