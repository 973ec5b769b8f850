/**
 * Reclaims the plain locks of one session in batches, and keeps them compact. A *claim* is such a lock until a
 * master has confirmed it. A claim that cannot stay compact expands, and `holder-reclaims.ts` reclaims it.
 *
 * Invariant E5: this node masters a name for a claim only while the view's takeover has not opened, and only if
 * it knows nothing else of the name. Another holder's reclaim may overtake the appointment, and create the tree.
 */
import type { NodeId } from '@holdfast/primitives'
import { Fifo } from '@holdfast/primitives/internal'
import { isMasterCopy } from '../compact/master-copies.ts'
import { type CompactLock, keyOfCompact, mark, modeOf } from '../model/compact-lock.ts'
import { eraOf } from '../model/fencing-tokens.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import type { Mastery } from '../model/view.ts'
import {
  batchLocksMax,
  type ReclaimBatch,
  type ReclaimVerdicts,
  verdict,
} from '../protocol/route-messages.ts'
import { verdictsFor, visitsPerClaim } from './batch-verdicts.ts'
import type { ReclaimTables } from './tables.ts'

/** Unanswered batches of one session. More would only delay the messages of others. */
const windowMax = 16
/** A batch ends once its keys have so many characters, so that it fits into a frame. */
const charactersMax = 12_000
/** Creating a holder's record costs about as much as visiting this many queue entries. */
export const visitsPerRecord = 48

/** The claims that go to one node. */
interface Batch {
  readonly to: NodeId
  readonly claims: CompactLock[]
  readonly keys: ResourceKey[]
}

export class CompactClaims {
  readonly #tables: ReclaimTables
  readonly #session: number
  readonly #unsent = new Fifo<CompactLock>()
  /** By the number of the first lock. */
  readonly #sent = new Map<number, Batch>()

  constructor(tables: ReclaimTables, session: number) {
    this.#tables = tables
    this.#session = session
  }

  get isDone(): boolean {
    return this.#unsent.length + this.#sent.size === 0
  }

  get maySend(): boolean {
    return this.#unsent.length > 0 && this.#sent.size < windowMax
  }

  add(claim: CompactLock): void {
    this.#unsent.push(claim)
  }

  /** A new view voids the batches in flight. */
  install(): void {
    for (const { claims } of this.#sent.values()) for (const claim of claims) this.add(claim)
    this.#sent.clear()
  }

  /** Sends one chunk of the claims to their directory nodes. */
  sendSome(): void {
    const { limits, compact, view } = this.#tables
    const batches = new Map<NodeId, Batch>()
    const count = Math.min(batchLocksMax, Math.ceil(limits.portion / 4), this.#unsent.length)
    for (let taken = 0, characters = 0; taken < count && characters < charactersMax; taken += 1) {
      const claim = this.#unsent.take() as CompactLock
      if (claim.session === 0) continue
      const key = keyOfCompact(claim)
      const isHere = compact.names.get(claim.common.space, claim.name) !== undefined
      addTo(batches, isHere ? view.self : this.#tables.directoryOf(key), claim, key)
      characters += key.length
    }
    this.#tables.countVisits(count * visitsPerClaim)
    for (const batch of batches.values()) this.#send(batch)
  }

  #send(batch: Batch): void {
    const { holders, view } = this.#tables
    const { to, claims, keys } = batch
    const session = this.#session
    const own = holders.registry.routes.get(session)
    if (own === undefined) {
      for (const claim of claims) this.#expand(claim)
      return
    }
    own.isKnown = true
    const lock = holders.registry.nextNumber(claims.length)
    const locks = { keys, sessionLocks: claims.map((one) => one.lock), modes: claims.map(modeOf) }
    const message: ReclaimBatch = {
      kind: 'reclaim-batch',
      lock,
      session,
      route: own.route,
      ...locks,
    }
    this.#sent.set(lock, batch)
    if (to === view.self) this.onVerdicts(to, verdictsFor(this.#tables, to, message))
    else this.#tables.send(to, message)
  }

  onVerdicts(from: NodeId, { lock, verdicts, details, counter }: ReclaimVerdicts): void {
    const batch = this.#sent.get(lock)
    if (batch?.to !== from) return
    this.#sent.delete(lock)
    this.#tables.directory.noteCounter(counter) // E3
    this.#tables.countVisits(batch.claims.length * visitsPerClaim)
    const redirected = new Map<NodeId, Batch>()
    const taken: ResourceKey[] = []
    let mastery = { master: from, takenOver: 0 }
    batch.claims.forEach((claim, at) => {
      // The claim was expanded meanwhile.
      if (claim.session === 0) return
      const [key, detail = 0] = [batch.keys[at] as ResourceKey, details[at]]
      if (verdicts[at] === verdict.elsewhere) addTo(redirected, detail, claim, key)
      else if (verdicts[at] === verdict.rebound) {
        if (mastery.takenOver !== detail) mastery = { master: from, takenOver: detail }
        this.#onRebound(claim, lock + at, mastery)
      } else if (verdicts[at] === verdict.appointed && this.#takeOver(claim, key, from))
        taken.push(key)
      else this.#expand(claim)
    })
    if (taken[0] !== undefined)
      this.#tables.observe({ kind: 'taken-over', key: taken[0], count: taken.length })
    for (const next of redirected.values()) this.#send(next)
  }

  #onRebound(claim: CompactLock, number: number, mastery: Mastery): void {
    const { compact, view } = this.#tables
    if (mastery.master !== view.self) {
      compact.processCopies.confirm(claim, number, mastery)
      return
    }
    // The session is back at its master, so its two copies join.
    const copy = compact.names.get(claim.common.space, claim.name)
    if (copy === undefined || !isMasterCopy(copy)) this.#expand(claim)
    else compact.processCopies.settle(compact.masterCopies.unbind(copy))
  }

  /** Makes the claim a compact lock of this node. Returns false if its name needs a tree. */
  #takeOver(claim: CompactLock, key: ResourceKey, entryAt: NodeId): boolean {
    const { compact, masters, holders, directory, takeover, view } = this.#tables
    const { space, era, label } = claim.common
    const isKnown = (compact.names.get(space, claim.name) ?? masters.trees.get(key)) !== undefined
    if (isKnown || !takeover.current.isAwaited(key, view.epoch)) return false // E5
    if (holders.compact.hasFullLocksOn(key) || masters.placeholders.has(key)) return false
    if (era >= eraOf(view)) return false
    claim.common = compact.names.share({ space, era, takenOver: view.epoch, entryAt, label })
    claim.terms = (claim.terms & ~mark.claimed) | mark.rebuilt
    if (takeover.master.hasAllValues) claim.terms |= mark.intact
    compact.processCopies.settle(claim)
    compact.names.put(claim)
    if (entryAt === view.self) directory.forget(key)
    return true
  }

  #expand(claim: CompactLock): void {
    this.#tables.compact.expand(claim)
    this.#tables.countVisits(visitsPerRecord)
  }
}

function addTo(
  batches: Map<NodeId, Batch>,
  to: NodeId,
  claim: CompactLock,
  key: ResourceKey,
): void {
  const batch = batches.get(to) ?? { to, claims: [], keys: [] }
  batches.set(to, batch)
  batch.claims.push(claim)
  batch.keys.push(key)
}
