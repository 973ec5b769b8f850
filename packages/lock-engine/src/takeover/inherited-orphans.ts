/**
 * Preserves the orphans of a node that has shut down gracefully, so that a rolling upgrade frees none. Each
 * master becomes the holder of that node's orphans on its own resources. This needs no message, and the
 * orphans remain adoptable throughout.
 *
 * All sessions on the departed node have ended, so each `persistent` lock is an orphan even if its holder
 * never reported that. The last write of such an unannounced orphan may be missing too, so the master
 * invalidates its value block.
 */
import type { NodeId } from '@holdfast/primitives'
import type { HeldLock } from '../holder/lock.ts'
import { newCopy } from '../master/new-copy.ts'
import { firstTakenSession } from '../master/orphans.ts'
import type { MasterCopy } from '../master/resource.ts'
import { isOrphan, noteSurvival } from '../master/survival.ts'
import { flag, has } from '../model/flags.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import { rootOf } from '../model/resource-key.ts'
import { invalidated } from '../model/value-block.ts'
import type { Job } from '../services/long-work.ts'
import type { LockTables } from './lock-tables.ts'

/** This node has become the holder of the orphans of session `former` on node `from`, which has left. */
export interface OrphansTaken {
  readonly kind: 'orphans-taken'
  readonly session: number
  readonly from: NodeId
  readonly former: number
}

/** The part of the tables that this step changes. */
interface OrphanTables extends Pick<LockTables, 'masters' | 'holders' | 'view'> {
  emit(output: OrphansTaken): void
}

/** A session of the node that has left: its number here, and its orphans by their numbers in the session. */
interface TakenSession {
  readonly session: number
  readonly locks: Map<number, HeldLock>
}

export class InheritedOrphans {
  readonly #tables: OrphanTables
  #sessions = 0

  constructor(tables: OrphanTables) {
    this.#tables = tables
  }

  /** Call this first in `install`. The other steps then treat these orphans like all locks of this node. */
  *take(from: NodeId): Job {
    // If the session's attachment to that node (route) has not ended, its client may still reclaim its
    // persistent locks.
    const isLeft = (copy: MasterCopy): boolean =>
      copy.route?.isOver !== false && this.#isInheritable(copy)
    yield* this.hold(this.#tables.masters.copies.ofHolder(from), isLeft)
  }

  /** Makes this node the holder of the chosen copies, as orphans. Give the copies of one node, parents first. */
  *hold(copies: Iterable<MasterCopy>, isChosen: (copy: MasterCopy) => boolean): Job {
    const taken = new Map<number, TakenSession>()
    for (const copy of copies) {
      if (isChosen(copy)) {
        const { resource, granted } = copy
        const isAtRest = isOrphan(copy) || this.#tables.masters.adoptions.isAdopted(copy)
        if (!isAtRest && canWriteValue(granted)) resource.value = invalidated(resource.value)
        const into = taken.get(copy.session) ?? this.#newSession(copy)
        taken.set(copy.session, into)
        this.#replace(copy, this.#hold(copy, into))
      }
      yield
    }
  }

  /**
   * An adopted lock normally survives through its adopter. But an adopter that has not received its grant
   * reports nothing to a new master, so its former lock must stay (W1).
   */
  #isInheritable(copy: MasterCopy): boolean {
    const { resource, placed, granted, traits } = copy
    const { adoptions } = this.#tables.masters
    if (!placed || granted === undefined || resource.tree.state !== 'open') return false

    if (adoptions.isAdopted(copy)) return adoptions.unconfirmedAdopterOf(copy) !== undefined
    const waiting = adoptions.waitingOf(copy).map(({ message }) => message.kind)
    if (waiting.includes('unlock')) return false
    return isOrphan(copy) || waiting.includes('orphan') || has(traits, flag.persistent)
  }

  #newSession({ holder: from, session: former }: MasterCopy): TakenSession {
    this.#sessions += 1
    const session = firstTakenSession + this.#sessions
    this.#tables.emit({ kind: 'orphans-taken', session, from, former })
    return { session, locks: new Map() }
  }

  #hold(copy: MasterCopy, { session, locks }: TakenSession): HeldLock {
    const { holders, masters, view } = this.#tables
    const { sessionLock, owner, priority, granted, range, token, since, resource } = copy
    const { key, value } = resource
    const { takenOver } = resource.tree
    const tree = holders.registry.treeFor(rootOf(key))
    tree.mastery = { master: view.self, takenOver }
    const { adopted } = copy.survival ?? {}
    const other = masters.adoptions.unconfirmedAdopterOf(copy)
    const lock: HeldLock = {
      number: holders.registry.nextNumber(),
      session,
      sessionLock,
      key,
      tree,
      parent: copy.parent === undefined ? undefined : locks.get(copy.parent),
      below: undefined,
      owner,
      label: copy.label,
      priority,
      traits: copy.traits & ~flag.notify,
      granted,
      grantedAt: since,
      range,
      token,
      sentTo: view.self,
      sentFor: takenOver,
      wasSent: true,
      pending: undefined,
      demoted: false,
      attemptCount: 1,
      isReclaiming: false,
      grantedCall: 0,
      cancel: undefined,
      unlock: undefined,
      survival: { orphan: 'sent', adopted: adopted?.from },
      tally: undefined,
      // The adopter does not know the orphan's new id, so the orphan identifies its adopter to a new master.
      partner: other && { holder: other.holder, lock: other.lock },
      value: { block: value, sequence: value.sequence, valid: value.valid, isUnconfirmed: false },
    }
    holders.registry.addOrphan(lock)
    locks.set(sessionLock, lock)
    return lock
  }

  /** The new copy has no pending conversion, so other calls may be grantable now. */
  #replace(former: MasterCopy, held: HeldLock): void {
    const { masters, view } = this.#tables
    const { resource, since } = former
    const { number: lock, session, sessionLock, owner, parent, traits: flags, priority } = held
    const { label } = held
    const fields = { lock, ask: 1, session, sessionLock, flags, priority, ...(label && { label }) }
    const named = { ...(owner && { owner }), ...(parent && { parent: parent.sessionLock }) }
    const copy = newCopy(resource, view.self, { ...fields, ...named }, since)
    copy.queue = 'granted'
    copy.granted = former.granted
    copy.range = former.range
    copy.token = former.token
    if (masters.adoptions.isAdopted(former)) masters.adoptions.passOn(former, copy)
    else if (masters.adoptions.replace(former, copy)) this.#finishAdoption(copy)
    else noteSurvival(copy, { orphan: true })

    resource.remove(former)
    masters.copies.delete(former)
    noteSurvival(former, { retained: false })
    resource.insert(copy)
    masters.copies.add(copy)
    if (former.wanted !== undefined) masters.passes.add(resource, [])
  }

  /** The lock of the node that has left was an adopter. The new holder confirms the adoption, and then reports the orphan. */
  #finishAdoption({ holder: from, lock, attempt, resource }: MasterCopy): void {
    const { released, passes } = this.#tables.masters
    const { takenOver } = resource.tree
    for (const kind of ['took', 'orphan'] as const) {
      released.push({ from, message: { kind, lock, takenOver, ask: attempt } })
    }
    passes.add(resource, [])
  }
}
