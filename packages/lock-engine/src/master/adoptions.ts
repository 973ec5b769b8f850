import type { NodeId } from '@holdfast/primitives'
import { type LockId, lockKey } from '../lock-id.ts'
import type { HolderMessage } from '../lock-messages.ts'
import type { Services } from '../services.ts'
import { pairByTokens, pairUp } from './backups.ts'
import type { CopyIndex } from './copy-index.ts'
import type { MasterCopy, Resource } from './resource.ts'
import { isStranded, noteSurvival } from './survival.ts'

/** A message of an adopter that waits until the former holder has let go of the orphan. */
export interface WaitingMessage {
  readonly from: NodeId
  readonly message: Exclude<HolderMessage, { kind: 'request' }>
}

interface Adoption {
  /** Absent when the adopter's lock has ended already. */
  readonly adopter: MasterCopy | undefined
  readonly messages: WaitingMessage[]
}

/**
 * Orphans that were adopted, until their former holders have let go of them.
 *
 *   master ── granted ──► adopter ── took ──► master ── adopted ──► former holder ── unlock ──► master
 *
 * Until that unlock the orphan keeps blocking others, and the adopter's messages wait. So a living node knows of
 * each lock, whichever master dies meanwhile.
 *
 * For the same time, the master grants nothing that the adopter has given up. Otherwise the former holder could
 * still claim it, when adopter and master die together. Then the orphan is there again, as if it had not been
 * adopted.
 */
export class Adoptions {
  readonly #engine: Services
  readonly #copies: CopyIndex
  readonly #byOrphan = new Map<MasterCopy, Adoption>()
  /** The orphan of each adopter. */
  readonly #orphans = new Map<MasterCopy, MasterCopy>()

  /** Messages that waited for a former holder that is lost. */
  #released: WaitingMessage[] = []

  constructor(engine: Services, copies: CopyIndex) {
    this.#engine = engine
    this.#copies = copies
  }

  /** True for an orphan that was adopted and that its former holder still has. */
  isAdopted(copy: MasterCopy): boolean {
    return this.#byOrphan.has(copy)
  }

  begin(adopter: MasterCopy): void {
    const orphan = this.#find(adopter.resource, adopter.survival?.adopted?.from)
    if (orphan !== undefined) this.#add(orphan, adopter)
  }

  /** A program goes on with the backup of its lock. So the holder of the lock itself has to let go. */
  use(backup: MasterCopy, first: MasterCopy): void {
    const { holder, lock, owner, priority } = first
    const kept = owner === undefined ? { priority } : { owner, priority }
    noteSurvival(backup, { adopted: { from: { holder, lock }, ...kept } })
    // The new holder of a backup has adopted that one already. From now on its messages wait for the first lock.
    const earlier = this.#orphans.get(backup)
    const waiting = earlier && this.#byOrphan.get(earlier)?.messages
    if (earlier !== undefined) this.#add(earlier)
    this.#letGo(first, backup)
    this.#byOrphan.get(first)?.messages.push(...(waiting ?? []))
  }

  #add(orphan: MasterCopy, adopter?: MasterCopy): void {
    noteSurvival(orphan, { orphan: false })
    this.#byOrphan.set(orphan, { adopter, messages: [] })
    if (adopter === undefined) return
    this.#orphans.set(adopter, orphan)
    // If the adopter's lock has become an orphan, its holder sends `orphan` again, and that message waits, too.
    noteSurvival(adopter, { orphan: false })
  }

  #find(resource: Resource, id: LockId | undefined): MasterCopy | undefined {
    const orphan = id && this.#copies.get(id.holder, id.lock)
    return orphan?.resource === resource ? orphan : undefined
  }

  /** The adopter knows that it has the orphan, or is lost. */
  onTook(adopter: MasterCopy): void {
    const orphan = this.#orphans.get(adopter)
    if (orphan !== undefined) this.#notifyFormer(orphan)
  }

  #notifyFormer(orphan: MasterCopy): void {
    if (!isStranded(orphan))
      this.#engine.send(orphan.holder, { kind: 'adopted', lock: orphan.lock })
  }

  /** Returns true, and keeps the message, when it has to wait. */
  keepsWaiting(adopter: MasterCopy, waiting: WaitingMessage): boolean {
    const orphan = this.#orphans.get(adopter)
    if (orphan === undefined) return false
    this.#byOrphan.get(orphan)?.messages.push(waiting)
    return true
  }

  /** The former holder has let go of the orphan, or is lost. Returns the messages that waited for that. */
  end(orphan: MasterCopy): readonly WaitingMessage[] {
    const adoption = this.#byOrphan.get(orphan)
    if (adoption === undefined) return []
    const { adopter, messages } = adoption
    this.#byOrphan.delete(orphan)
    if (adopter === undefined) return []
    this.#orphans.delete(adopter)
    const { owner, priority } = adopter
    noteSurvival(adopter, { adopted: owner === undefined ? { priority } : { owner, priority } })
    return isStranded(adopter) ? [] : messages
  }

  /** The former holder is lost. The messages of the adopter are handled after the next passes. */
  release(orphan: MasterCopy): void {
    for (const waiting of this.end(orphan)) this.#released.push(waiting)
  }

  takeReleased(): readonly WaitingMessage[] {
    return this.#released.splice(0)
  }

  dropReleased(lost: ReadonlySet<NodeId>): void {
    this.#released = this.#released.filter(({ from }) => !lost.has(from))
  }

  forget(copy: MasterCopy): void {
    this.end(copy)
    const orphan = this.#orphans.get(copy)
    if (orphan !== undefined) this.end(orphan)
  }

  /**
   * Call this when a resource that was taken over opens. If the former holder of an orphan had not heard of
   * the adoption, both it and the adopter have reported the lock. `adopted`: the orphans of adopters whose
   * locks have ended.
   */
  rebuild(resource: Resource, adopted: readonly (LockId | undefined)[]): void {
    this.#pairBackups(resource)
    pairByTokens([...resource.allCopies()])
    for (const adopter of resource.allCopies()) {
      const orphan = this.#find(resource, adopter.survival?.adopted?.from)
      if (orphan !== undefined) this.#letGo(orphan, adopter)
      else if (adopter.survival !== undefined) noteSurvival(adopter, { adopted: undefined })
    }
    for (const id of adopted) {
      const orphan = this.#find(resource, id)
      if (orphan !== undefined) this.#letGo(orphan)
    }
  }

  /** A backup names the holder that its lock had at first. The lock may have moved to a third session since. */
  #pairBackups(resource: Resource): void {
    const adopters = new Map<string, MasterCopy>()
    const backups: [MasterCopy, LockId][] = []
    for (const copy of resource.allCopies()) {
      const [from, partner] = [copy.survival?.adopted?.from, copy.rebuilt?.partner]
      if (partner !== undefined) backups.push([copy, partner])
      else if (from !== undefined) adopters.set(lockKey(from), copy)
    }
    for (const [backup, partner] of backups) {
      const lock = adopters.get(lockKey(partner)) ?? this.#find(resource, partner)
      if (lock !== undefined) pairUp(lock, backup)
    }
  }

  /** The former holder's value block no longer counts, nor what its unlock writes. */
  #letGo(orphan: MasterCopy, adopter?: MasterCopy): void {
    this.#add(orphan, adopter)
    const { rebuilt } = orphan
    if (rebuilt !== undefined) {
      const unlock = rebuilt.unlock && { invalidate: false }
      orphan.rebuilt = { ...rebuilt, value: undefined, unlock }
    }
    this.#notifyFormer(orphan)
  }
}
