/**
 * A second session, on another node, holds backups of this session's locks. A call on such a lock waits here until
 * that session has unlocked the backup.
 *
 * Invariants:
 *
 * - B1: The program's call on a lock waits until the backups of that lock and of all below it have gone. So two locks of
 *   one program never have different modes, and after an unlock others find the lock free. A lock gets a backup again while
 *   its conversion is queued. The program hears of the grant only when that backup has gone, too.
 * - B2: The second session unlocks the backups of children first, because its node would refuse to unlock their parent.
 * - B3: The calls on one tree keep their order. Otherwise the unlock of a parent could pass that of its child.
 * - B4: A request with `noQueue` does not pass a call on a lock of its name. Otherwise the program's old lock would deny it.
 * - B5: A `query` for locks and a `leave-space` pass no waiting call. Otherwise they would find locks that the program gave up.
 */
import type { LockCall, PlainCall } from '../messages.ts'
import { isForAnyNode } from './call-ends.ts'
import type { SessionOutput } from './session-words.ts'

export interface BackupOrderServices {
  put(output: SessionOutput): void
  /** Sends a call that waited. */
  send(call: LockCall | PlainCall): void
}

interface Backed {
  /** The locks above this one, from the top. */
  readonly above: readonly number[]
  /** `due`: the backup has to go. `going`: the second session has heard that. */
  state: 'kept' | 'due' | 'going'
  /** The name of a top lock whose call waits. */
  name?: string
}

export class BackupOrder {
  readonly #services: BackupOrderServices
  readonly #backed = new Map<number, Backed>()
  /** For each lock, the locks with a backup at any level below it. No set is empty. */
  readonly #below = new Map<number, Set<number>>()
  /** The calls that wait, by the top lock of their tree. */
  readonly #waiting = new Map<number, LockCall[]>()
  /** The last top lock of each name whose call waits. */
  readonly #byName = new Map<string, number>()
  /** The calls that wait because of B5, oldest first. */
  readonly #last: PlainCall[] = []

  constructor(services: BackupOrderServices) {
    this.#services = services
  }

  get size(): number {
    return this.#backed.size
  }

  /** The first waiting call of the tree that has waited longest. */
  get firstWaiting(): LockCall | undefined {
    return this.#waiting.values().next().value?.[0]
  }

  has(lock: number): boolean {
    return this.#backed.has(lock)
  }

  /** True when the lock may have a backup, and no call waits for the end of that. */
  keeps(lock: number): boolean {
    return this.#backed.get(lock)?.state === 'kept'
  }

  add(lock: number, above: readonly number[]): void {
    this.#backed.set(lock, { above, state: 'kept' })
    for (const one of above) this.#below.set(one, (this.#below.get(one) ?? new Set()).add(lock))
  }

  /** True when the call has to wait. `above`: the locks above its lock. `name`: the name of its lock. */
  holdsBack(call: LockCall, above: readonly number[], name?: string): boolean {
    if (this.#joinsOlder(call)) return true
    const backed = this.#backed.get(call.lock)
    // The session may have lost the locks above a backup.
    const top = (backed?.above ?? above)[0] ?? call.lock
    const waiting = this.#waiting.get(top)
    if (waiting === undefined && !this.#backed.has(call.lock)) return false
    if (waiting === undefined) this.#waiting.set(top, [call])
    else waiting.push(call) // B3
    if (backed !== undefined && top === call.lock && name !== undefined) {
      backed.name = name
      this.#byName.set(name, top)
    }
    this.drop(call.lock)
    return true
  }

  /** B4. The request waits in the tree of the older lock. Later calls on the new lock wait in its own tree. */
  #joinsOlder(call: LockCall): boolean {
    if (call.kind !== 'request' || !call.noQueue || call.parent !== undefined) return false
    const older = this.#byName.get(call.resource.name)
    const waiting = older === undefined ? undefined : this.#waiting.get(older)
    if (waiting === undefined) return false
    waiting.push(call)
    this.#waiting.set(call.lock, [])
    return true
  }

  /** B5. True when the call has to wait. A discard never waits, because it would take along the locks that pass it. */
  holdsBackPlain(call: PlainCall): boolean {
    if (call.kind === 'leave-space' && call.force === 'discard') this.#sendJoined()
    const isList = call.kind === 'query' && call.what === 'locks'
    const isLeave = call.kind === 'leave-space' && call.force !== 'discard'
    if (this.#waiting.size === 0 || !(isList || isLeave)) return false
    this.#last.push(call)
    return true
  }

  /** Sends the requests that wait because of B4. Their locks would outlast a discard that passed them. */
  #sendJoined(): void {
    for (const waiting of this.#waiting.values()) {
      for (const call of waiting.filter((one) => isForAnyNode(one))) {
        waiting.splice(waiting.indexOf(call), 1)
        this.#send(call)
      }
    }
  }

  /** Ends the backups of this lock and of all below it. */
  drop(top: number): void {
    if (!this.keeps(top)) return
    const locks = [top, ...(this.#below.get(top) ?? [])] // B1
    for (const lock of locks) {
      const backed = this.#backed.get(lock)
      if (backed?.state === 'kept') backed.state = 'due'
    }
    this.#dropDue(locks)
  }

  #dropDue(candidates: readonly number[]): void {
    const locks: number[] = []
    for (const lock of candidates) {
      const backed = this.#backed.get(lock)
      if (backed?.state !== 'due' || this.#below.has(lock)) continue // B2
      backed.state = 'going'
      locks.push(lock)
    }
    if (locks.length > 0) this.#services.put({ kind: 'drop-backups', locks, isLost: false })
  }

  /** The lock has no backup now. Sends the calls whose turn has come. */
  remove(lock: number): void {
    const backed = this.#backed.get(lock)
    if (backed === undefined) return
    const { above, name } = backed
    this.#backed.delete(lock)
    if (name !== undefined && this.#byName.get(name) === lock) this.#byName.delete(name)
    for (const one of above) {
      const below = this.#below.get(one)
      if (below?.delete(lock) === true && below.size === 0) this.#below.delete(one)
    }
    this.#dropDue(above)
    this.#sendReady(above[0] ?? lock)
    for (let [call] = this.#last; call && !this.#hasOlder(call); [call] = this.#last) {
      this.#last.shift()
      this.#services.send(call)
    }
  }

  #sendReady(top: number): void {
    const waiting = this.#waiting.get(top)
    if (waiting === undefined) return
    const blocked = waiting.findIndex((call) => this.#backed.has(call.lock))
    const ready = waiting.splice(0, blocked < 0 ? waiting.length : blocked)
    if (waiting.length === 0) this.#waiting.delete(top)
    for (const call of ready) this.#send(call)
  }

  #send(call: LockCall): void {
    this.#services.send(call)
    if (call.kind === 'request') this.#sendReady(call.lock) // B4
  }

  #hasOlder({ call }: PlainCall): boolean {
    for (const [first] of this.#waiting.values()) if (first && first.call < call) return true
    return false
  }

  /** Forgets all backups. Returns their locks, and the calls that waited. */
  clear(): {
    readonly locks: readonly number[]
    readonly calls: readonly (LockCall | PlainCall)[]
  } {
    const calls = [...this.#waiting.values(), this.#last.splice(0)].flat()
    const all = { locks: [...this.#backed.keys()], calls }
    this.#byName.clear()
    this.#backed.clear()
    this.#below.clear()
    this.#waiting.clear()
    return all
  }
}
