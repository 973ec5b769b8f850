/** The single requests that a semaphore's callers make. */

import { permitLabel, permitRange, permitTurn } from '@holdfast/lock-engine/internal'
import { type Name, nameOf } from '../base/name.ts'
import type { WaitOptions } from '../base/waiting.ts'
import type { LockspaceDefaults } from '../lock/defaults.ts'
import type { Lock } from '../lock/lock.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { INNER_TRY } from '../lock/traces.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { derivedName } from './derived-name.ts'
import { labelOf } from './semaphore-names.ts'

/** A caller waits for any one of the holders, which deadlock detection cannot express. */
const HIDDEN = { noDeadlockWait: true }
const IN_LINE = { ...HIDDEN, anyOrder: true }
/** How many queries `countInUse` has in flight. */
const QUERIES_MAX = 64
const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

export class Slots {
  readonly lockspace: Lockspace
  readonly defaults: LockspaceDefaults | undefined
  readonly name: string
  readonly size: number
  #names: readonly string[] | undefined

  /** Throws `TypeError` for a name that is wrong, or too long for the last slot. */
  constructor(lockspace: Lockspace, name: Name, size: number) {
    const [plain, defaults] = NamedLockspace.splitDefaults(lockspace)
    this.lockspace = plain
    this.defaults = defaults
    nameOf(name)
    this.name = typeof name === 'string' ? name : UTF8.decode(name)
    this.size = size
    const mostBytes = 255 - `/${size}`.length
    if (Buffer.byteLength(this.name) > mostBytes)
      throw new TypeError(`the name of a semaphore of ${size} slots has at most ${mostBytes} bytes`)
  }

  get names(): readonly string[] {
    this.#names ??= Array.from({ length: this.size }, (_, at) => this.nameOf(at + 1))
    return this.#names
  }

  nameOf(slot: number): string {
    return `${this.name}/${slot}`
  }

  /** Each size has its own queue, so no caller waits behind one that knows fewer slots. */
  get #queue(): Name {
    return derivedName(this.name, `queue-of-${this.size}`)
  }

  waitForPermit(count: number, options: WaitOptions & { atHead?: boolean }): Promise<Lock> {
    return this.lockspace.acquire(this.#queue, this.#forPermit(count, { ...options, ...HIDDEN }))
  }

  /** In CR it is denied while others wait. EX passes them, for a caller that has had its turn. */
  tryPermit(count: number, mode: 'CR' | 'EX', limits: WaitOptions): Promise<Lock | undefined> {
    const options = this.#forPermit(count, { ...limits, mode, anyOrder: true })
    return this.lockspace.tryAcquire(this.#queue, options)
  }

  /** While this lock is held, only a request with `atHead` gets a permit. */
  pauseQueue(limits: WaitOptions): Promise<Lock> {
    const terms = { mode: 'CR', range: permitTurn, anyOrder: true, label: permitLabel } as const
    return this.lockspace.acquire(this.#queue, { ...this.#forSlot(limits), ...HIDDEN, ...terms })
  }

  /** See `semaphore-line.ts`. */
  waitInLine(options: AcquireOptions): Promise<Lock> {
    return this.lockspace.acquire(this.#line, { ...this.#forSlot(options), ...IN_LINE })
  }

  tryInLine(options: AcquireOptions): Promise<Lock | undefined> {
    return this.lockspace.tryAcquire(this.#line, { ...this.#forSlot(options), ...IN_LINE })
  }

  get #line(): Name {
    return derivedName(this.name, `line-of-${this.size}`)
  }

  #forPermit(count: number, options: AcquireOptions): AcquireOptions {
    const range = permitRange(this.size, count, options.mode === 'CR')
    return Object.assign(options, { range, label: permitLabel, [INNER_TRY]: true })
  }

  wait(name: Name, limits: WaitOptions): Promise<Lock> {
    // A single slot has a definite holder.
    const isSearched =
      this.size === 1 && NamedLockspace.contextOf(this.lockspace)?.manager.tasks.usesContext
    return this.lockspace.acquire(
      name,
      this.#forSlot(isSearched ? limits : { ...limits, ...HIDDEN }),
    )
  }

  try(name: Name, limits: WaitOptions): Promise<Lock | undefined> {
    return this.lockspace.tryAcquire(name, this.#forSlot(limits))
  }

  #forSlot(limits: WaitOptions): AcquireOptions {
    return { ...limits, label: labelOf(this.size), [INNER_TRY]: true } as AcquireOptions
  }

  /** Asks about the slots themselves, because not every holder has a permit. */
  async countInUse(): Promise<number> {
    let count = 0
    for (let from = 0; from < this.size; from += QUERIES_MAX) {
      const some = this.names.slice(from, from + QUERIES_MAX)
      const holders = await Promise.all(some.map((name) => this.lockspace.whoHas(name)))
      count += holders.filter((holder) => holder !== undefined).length
    }
    return count
  }
}

/** Awaiting the unlocks could exceed the timeout. */
export function releaseAll(locks: Iterable<Lock>): void {
  for (const lock of locks) lock.release()
}
