/**
 * An adoption gives a lock a new holder. The *former* lock is an orphan. The *adopter* is the lock of the new holder. The master keeps both copies for four steps:
 *
 *   1  `begin`    master        ── granted ──► new holder
 *   2  `onTook`   new holder    ── took ─────► master
 *   3             master        ── adopted ──► former holder
 *   4  `end`      former holder ── unlock ───► master
 *
 * Invariants:
 *   W1  The former holder lets go only after the new holder knows of its lock. So a living node knows of the lock,
 *       whichever master dies meanwhile.
 *   W2  Until step 4 the former lock blocks others, and the messages of the adopter wait. So the master grants
 *       nothing that the adopter gives up. If the new holder and the master die, the former holder reports the
 *       lock in its old mode. That mode must still conflict with no other lock.
 */
import type { NodeId } from '@holdfast/primitives'
import { flag, has } from '../model/flags.ts'
import type { HolderMessage } from '../protocol/lock-messages.ts'
import type { Services } from '../services/services.ts'
import type { MasterCopy } from './resource.ts'
import { isOrphan, isStranded, noteAdopted, noteSurvival } from './survival.ts'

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
  unsureAdopterOf(former: MasterCopy): MasterCopy | undefined {
    const adoption = this.#adoptionByFormer.get(former)
    return adoption?.isDurable === true ? adoption.adopter : undefined
  }

  /** Step 1. No other session can adopt either lock from now on. */
  begin(former: MasterCopy, adopter: MasterCopy | undefined): void {
    const isDurable = isOrphan(former) || has(former.traits, flag.persistent)
    this.#link(former, { adopter, messages: [], isDurable })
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

  /** Step 2. Call this also when the new holder has stopped for certain. */
  onTook(adopter: MasterCopy): void {
    const former = this.#formerByAdopter.get(adopter)
    if (former !== undefined) this.askToLetGo(former)
  }

  /** Step 3. */
  askToLetGo(former: MasterCopy): void {
    const adoption = this.#adoptionByFormer.get(former)
    if (adoption !== undefined) adoption.isDurable = false
    if (isStranded(former)) return
    this.#engine.send(former.holder, { kind: 'adopted', lock: former.lock })
  }

  /** Step 4. Call this also when the former holder is lost. Returns the messages that waited. */
  end(former: MasterCopy): readonly WaitingMessage[] {
    const adoption = this.#adoptionByFormer.get(former)
    if (adoption === undefined) return []
    const { adopter, messages } = adoption
    this.#adoptionByFormer.delete(former)
    this.#release(adopter)
    return adopter === undefined || isStranded(adopter) ? [] : messages
  }

  #release(adopter: MasterCopy | undefined): void {
    if (adopter === undefined) return
    this.#formerByAdopter.delete(adopter)
    noteAdopted(adopter, undefined)
  }

  /** Puts another copy in the place of a former lock. */
  passOn(former: MasterCopy, next: MasterCopy): void {
    const adoption = this.#adoptionByFormer.get(former)
    if (adoption === undefined) return
    this.#adoptionByFormer.delete(former)
    this.#link(next, adoption)
  }

  /** Returns true, and keeps the message, when the message has to wait (W2). */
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

  /** Puts another copy in the place of an adopter, and drops the waiting messages. Returns false for a copy that is no adopter. */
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
