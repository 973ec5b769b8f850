/**
 * The handshake by which an orphan (the *former* lock) passes to a new holder's lock (the *adopter*). The
 * master keeps both copies for four steps:
 *
 *     1  `begin`    master        ── granted ──► new holder
 *     2  `onTook`   new holder    ── took ─────► master
 *     3             master        ── adopted ──► former holder
 *     4  `end`      former holder ── unlock ───► master
 *
 * Invariants:
 * - W1: The former holder releases its lock only after the new holder knows of the grant. Otherwise, if the
 *   master crashed with the grant in flight, no node would report the lock to the next master.
 * - W2: Until step 4 the former lock still blocks others, and the adopter's messages are deferred. Otherwise
 *   the adopter could convert down, the master could grant a conflicting lock, and both nodes could crash.
 *   The former holder would then report the old mode, which conflicts with that grant.
 */
import type { NodeId } from '@holdfast/primitives'
import { flag, has } from '../model/flags.ts'
import type { HolderMessage } from '../protocol/lock-messages.ts'
import type { Services } from '../services/services.ts'
import type { MasterCopy } from './resource.ts'
import { isOrphan, isRetained, noteAdopted, noteSurvival } from './survival.ts'

/** A message of an adopter that waits for step 4. */
export interface WaitingMessage {
  readonly from: NodeId
  readonly message: Exclude<HolderMessage, { kind: 'request' }>
}

interface Adoption {
  /** Absent when the adopter has ended, or has adopted another lock since. */
  readonly adopter: MasterCopy | undefined
  readonly messages: WaitingMessage[]
  /** True before step 2. */
  isDurable: boolean
}

/** The adoptions between step 1 and step 4. */
export class Adoptions {
  readonly #engine: Services
  readonly #adoptionByFormer = new Map<MasterCopy, Adoption>()
  readonly #formerByAdopter = new Map<MasterCopy, MasterCopy>()

  constructor(engine: Services) {
    this.#engine = engine
  }

  /** True for a former lock that its holder still has. */
  isAdopted(copy: MasterCopy): boolean {
    return this.#adoptionByFormer.has(copy)
  }

  /** The adopter of an orphan, while its holder may not know of the grant. */
  unconfirmedAdopterOf(former: MasterCopy): MasterCopy | undefined {
    const adoption = this.#adoptionByFormer.get(former)
    return adoption?.isDurable === true ? adoption.adopter : undefined
  }

  /** Step 1. No other session can adopt either lock from now on. */
  begin(former: MasterCopy, adopter: MasterCopy | undefined): void {
    const isDurable = isOrphan(former) || has(former.traits, flag.persistent)
    this.#link(former, { adopter, messages: [], isDurable })
    this.#engine.onOrphanEnd?.(former.session)
  }

  #link(former: MasterCopy, adoption: Adoption): void {
    const { adopter } = adoption
    // Two adopters may name the former lock to a new master. Only one of them can wait for it.
    this.#release(this.#adoptionByFormer.get(former)?.adopter)
    noteSurvival(former, { orphan: false })
    this.#adoptionByFormer.set(former, adoption)
    if (adopter === undefined) return
    this.#formerByAdopter.set(adopter, former)
    noteAdopted(adopter, former)
    // If the adopter has become an orphan, its holder sends `orphan` again, and that message waits, too.
    noteSurvival(adopter, { orphan: false })
  }

  /** Step 2. Also call this when the new holder is known to have stopped. */
  onTook(adopter: MasterCopy): void {
    const former = this.#formerByAdopter.get(adopter)
    if (former !== undefined) this.requestRelease(former)
  }

  /** Step 3. */
  requestRelease(former: MasterCopy): void {
    const adoption = this.#adoptionByFormer.get(former)
    if (adoption !== undefined) adoption.isDurable = false
    if (isRetained(former)) return
    this.#engine.send(former.holder, { kind: 'adopted', lock: former.lock })
  }

  /** Step 4. Call this also when the former holder is lost. Returns the messages that waited. */
  end(former: MasterCopy): readonly WaitingMessage[] {
    const adoption = this.#adoptionByFormer.get(former)
    if (adoption === undefined) return []
    const { adopter, messages } = adoption
    this.#adoptionByFormer.delete(former)
    this.#release(adopter)
    return adopter === undefined || isRetained(adopter) ? [] : messages
  }

  #release(adopter: MasterCopy | undefined): void {
    if (adopter === undefined) return
    this.#formerByAdopter.delete(adopter)
    noteAdopted(adopter, undefined)
  }

  /** Substitutes another copy for a former lock. */
  passOn(former: MasterCopy, next: MasterCopy): void {
    const adoption = this.#adoptionByFormer.get(former)
    if (adoption === undefined) return
    this.#adoptionByFormer.delete(former)
    this.#link(next, adoption)
  }

  /** Defers the message if W2 requires it, and then returns true. */
  keepsWaiting(adopter: MasterCopy, waiting: WaitingMessage): boolean {
    const former = this.#formerByAdopter.get(adopter)
    if (former === undefined) return false
    this.#adoptionByFormer.get(former)?.messages.push(waiting)
    return true
  }

  /** The messages of an adopter that wait for step 4. */
  waitingOf(adopter: MasterCopy): readonly WaitingMessage[] {
    const former = this.#formerByAdopter.get(adopter)
    return (former && this.#adoptionByFormer.get(former)?.messages) ?? []
  }

  /**
   * Substitutes another copy for an adopter, and drops the deferred messages. Returns false if the copy is
   * not an adopter.
   */
  replace(adopter: MasterCopy, next: MasterCopy): boolean {
    const former = this.#formerByAdopter.get(adopter)
    const adoption = former && this.#adoptionByFormer.get(former)
    if (former === undefined || adoption === undefined) return false
    this.#link(former, { ...adoption, adopter: next, messages: [] })
    return true
  }

  /** Forgets the adoptions of a copy whose tree this node drops. */
  forget(copy: MasterCopy): void {
    this.end(copy)
    const former = this.#formerByAdopter.get(copy)
    if (former !== undefined) this.end(former)
  }
}
