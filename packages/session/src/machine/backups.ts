/**
 * The backups that a second session holds. The program has each of these locks in its first session, too, and listens
 * to the lock there. When the first session ends, the listeners move here, and the backups become ordinary locks.
 */
import { givesUp } from '@holdfast/lock-engine/rules'
import { invariant, type NumberMap } from '@holdfast/primitives'
import { BACKUPS_MAX } from '../limits.ts'
import type { LockMode } from '../messages.ts'
import type { SentCall } from './outgoing.ts'
import type {
  Asked,
  Credentials,
  Event,
  FormerSession,
  LockListener,
  MovedLock,
  SessionOutput,
} from './session-words.ts'

export interface BackupsServices {
  readonly held: NumberMap<LockListener | undefined>
  nextNumber(): number
  put(output: SessionOutput): void
  send(call: SentCall): void
  readonly pending: NumberMap<Asked>
}

/** A backup whose listener has come. */
export interface UsedBackup extends MovedLock, Backup {}

interface Backup {
  /** What the backup has. A queued conversion may have been granted before, and the program may not have heard of that. */
  readonly state: Event<'inherited'>
  /** The mode that another program waits for because of the backup. */
  blocked: LockMode | undefined
}

/** Why a backup is given back: see the output `drop-backups`. */
interface Fate {
  readonly isLost: boolean
}

/** Whether a second session has the backup of a lock, waits for it, or gives it back. */
export type BackupState = 'held' | 'asked' | 'going' | 'none'

/** With so many calls for backups under way, further locks wait and share a call. Each answer costs a look at all calls. */
const CALLS_MAX = 64

export class Backups {
  /** True once the session has asked for a backup. */
  wereAsked = false
  readonly #services: BackupsServices
  /** The locks for which each call wants a backup, until the node has answered. */
  readonly #asked = new Map<number, Set<number>>()
  /** The locks that wait for their call, oldest first. */
  readonly #queued = new Set<number>()
  #first: Credentials | undefined
  /** Locks that the first session has given up or lost since. Their backups go back when they come. */
  readonly #unwanted = new Map<number, Fate>()
  readonly #mine = new Map<number, Backup>()
  readonly #dropping = new Set<number>()

  constructor(services: BackupsServices) {
    this.#services = services
  }

  /** Asks for backups of locks of another session. */
  ask({ credentials }: FormerSession, locks: readonly number[]): void {
    if (credentials === undefined) return
    this.wereAsked = true
    this.#first = credentials
    for (const lock of locks) this.#queued.add(lock)
    this.#askForQueued()
  }

  #askForQueued(): void {
    while (this.#first !== undefined && this.#queued.size > 0 && this.#asked.size < CALLS_MAX) {
      const call = this.#services.nextNumber()
      const locks: number[] = []
      for (const lock of this.#queued) {
        this.#queued.delete(lock)
        if (locks.push(lock) === BACKUPS_MAX) break
      }
      this.#asked.set(call, new Set(locks))
      this.#services.send({ kind: 'continue', call, ...this.#first, locks })
    }
  }

  /** Returns true for a lock that is a backup. */
  onInherited(state: Event<'inherited'>): boolean {
    const { lock } = state
    if (![...this.#asked.values()].some((locks) => locks.delete(lock))) return false
    this.#services.held.set(lock, undefined)
    this.#mine.set(lock, { state, blocked: undefined })
    const fate = this.#unwanted.get(lock)
    this.#unwanted.delete(lock)
    if (fate !== undefined) this.#giveBack(lock, fate)
    return true
  }

  #giveBack(lock: number, { isLost }: Fate): void {
    const call = this.#services.nextNumber()
    this.#mine.delete(lock)
    if (isLost) {
      // The program may have been about to write. So the node frees the lock as at the end of a session.
      this.#services.held.delete(lock)
      this.#services.put({ kind: 'send', call: { kind: 'give-up', call, locks: [lock] } })
      this.#tellNone(lock)
      return
    }
    this.#dropping.add(lock)
    const unlock = { kind: 'unlock', call, lock } as const
    this.#services.pending.set(call, { kind: 'call', call: unlock })
    this.#services.send(unlock)
  }

  /** Returns true when that was a call for backups. The locks that did not come have none. */
  onAnswer(call: number): boolean {
    const locks = this.#asked.get(call)
    if (locks === undefined) return false
    this.#asked.delete(call)
    for (const lock of locks) this.#unwanted.delete(lock)
    this.#services.put({ kind: 'no-backups', locks: [...locks] })
    this.#askForQueued()
    return true
  }

  onBlocking(lock: number, blocked: LockMode): void {
    const backup = this.#mine.get(lock)
    if (backup === undefined) return
    backup.blocked = blocked
    this.#services.put({ kind: 'backup-blocks', lock })
  }

  /** Gives backups back. The first session hears when they have gone, also those that are still on their way. */
  drop(locks: readonly number[], fate: Fate): void {
    for (const lock of locks) {
      this.#queued.delete(lock)
      if (this.#mine.has(lock)) this.#giveBack(lock, fate)
      else if (this.stateOf(lock) === 'asked') this.#unwanted.set(lock, fate)
      else if (!this.#dropping.has(lock)) this.#tellNone(lock)
    }
  }

  /** True for a backup, also while it is given back. The program's own calls on that lock are in the first session. */
  has(lock: number): boolean {
    return this.#mine.has(lock) || this.#dropping.has(lock)
  }

  stateOf(lock: number): BackupState {
    if (this.#queued.has(lock)) return 'asked'
    if ([...this.#asked.values()].some((locks) => locks.has(lock))) return 'asked'
    if (this.#dropping.has(lock)) return 'going'
    return this.#mine.has(lock) ? 'held' : 'none'
  }

  #tellNone(lock: number): void {
    this.#services.put({ kind: 'no-backups', locks: [lock] })
  }

  /** The session does not have this lock any more. */
  left(lock: number): void {
    if (this.#mine.delete(lock) || this.#dropping.delete(lock)) this.#tellNone(lock)
  }

  /** An unlock of this session has ended. */
  onUnlocked(lock: number): void {
    if (this.#dropping.delete(lock)) this.#tellNone(lock)
  }

  /** Takes the listeners and calls of the locks from a session that has ended or leaves. */
  use(former: FormerSession): readonly UsedBackup[] {
    const mine = [...this.#mine]
    // The answers to these calls may still come. They must not count as the end of the move.
    for (const locks of this.#asked.values()) locks.clear()
    this.#queued.clear()
    this.#unwanted.clear()
    return mine.flatMap(([lock, backup]) => {
      const moved = former.take(lock)
      if (moved === undefined) this.#giveBack(lock, { isLost: true })
      this.#mine.delete(lock)
      const claim = moved?.listener?.claim ?? backup.state
      invariant(!givesUp(claim, backup.state), 'a backup has all that its program relies on') // B1
      return moved === undefined ? [] : [{ ...moved, ...backup }]
    })
  }
}
