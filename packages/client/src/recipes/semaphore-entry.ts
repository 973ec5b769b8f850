/**
 * A caller's way from its permit to its slots.
 *
 * Unit i of the queue permits a request for slot i, which is then free as a rule. It is busy if its holder has no
 * permit: a program with another size, or a ticket. The caller then keeps that unit and asks for
 * another one, ahead of the queue. It never takes a slot whose unit another caller has, which would pass the
 * mismatch on for ever. `semaphore-line.ts` keeps several such callers in order.
 */

import { endOf, isSameRange, permitTurn, startOf } from '@holdfast/lock-engine/internal'
import { abortWith, eitherSignal, TIME_IS_UP, type WaitOptions } from '../base/waiting.ts'
import type { Lock } from '../lock/lock.ts'
import { derivedName } from './derived-name.ts'
import { isBlocking, Line, standIn } from './semaphore-line.ts'
import { releaseAll, type Slots } from './semaphore-slots.ts'

/** Cancels a request. No caller sees it, and the default reason would cost a stack trace. */
const NOT_NEEDED = new Error('the semaphore no longer needs this lock')
const NOT_FIRST = new Error('an earlier caller waits for the semaphore')
/** No batch grows before so many slots were busy. */
const EXACT_TRIES = 16
const BATCH_GROWTH = 4

/** What a caller holds inside the semaphore. */
export interface Admission {
  readonly locks: readonly Lock[]
  readonly permits: readonly Lock[]
}

export class Entry {
  readonly #slots: Slots
  readonly #weight: number
  readonly #timeLeft: () => WaitOptions
  /** Each with the slots that it names. */
  readonly #permits = new Map<Lock, readonly number[]>()
  readonly #held = new Map<number, Lock>()
  /** The slots that the caller may ask for. */
  readonly #known = new Set<number>()
  #untried: number[] = []
  #busy: number[] = []
  #guard: Lock | undefined

  constructor(slots: Slots, weight: number, timeLeft: () => WaitOptions) {
    this.#slots = slots
    this.#weight = weight
    this.#timeLeft = timeLeft
  }

  /** All slots or none. With `mayWait`, `undefined` means that a lock was lost meanwhile. */
  async run(permit: Lock, mayWait: boolean): Promise<Admission | undefined> {
    const line = new Line(this.#slots, permit.token as bigint, this.#timeLeft)
    try {
      if (isSameRange(permit.range, permitTurn))
        await this.#tryPermits(this.#weight).finally(() => permit.release())
      else this.#add(permit)
      await this.#takeFree(mayWait)
      if (this.#missing === 0) return this.#admit()
      if (mayWait) await this.#waitInLine(line)
      if (this.#missing > 0) return undefined
      const isWanted = line.hasFollowers || [...this.#permits.keys()].some(isBlocking)
      return this.#admit(isWanted)
    } finally {
      this.#withdraw()
      line.leave()
    }
  }

  /** Ends with all slots, or at the loss of a lock. */
  async #waitInLine(line: Line): Promise<void> {
    for (let lead = await line.join(); ; lead = undefined) {
      const hasLed = lead !== undefined
      lead ??= await line.waitForLead(() => this.#withdraw())
      const stop = new AbortController()
      lead.onBlocking(() => stop.abort(NOT_FIRST))
      try {
        if (!hasLed) await this.#takeFree(true)
        if (this.#missing > 0) await this.#waitForRest(stop)
      } catch (error) {
        if (error !== NOT_FIRST) throw error
      } finally {
        lead.release()
      }
      if (this.#missing === 0 || stop.signal.reason !== NOT_FIRST) return
    }
  }

  get #missing(): number {
    return this.#weight - this.#held.size
  }

  get #unknown(): number {
    return this.#slots.size - this.#known.size
  }

  #add(permit: Lock): void {
    const [start, end] = [Number(startOf(permit.range)), Number(endOf(permit.range))]
    const named = times(end - start + 1, (at) => start + at)
    this.#permits.set(permit, named)
    for (const slot of named) {
      if (!this.#known.has(slot)) this.#untried.push(slot)
      this.#known.add(slot)
    }
  }

  async #takeFree(mayWait: boolean): Promise<void> {
    while (this.#missing > 0) {
      const batch = this.#batchSize(mayWait)
      const permits = this.#permits.size
      if (this.#untried.length === 0) await this.#tryPermits(Math.min(batch, this.#unknown))
      // After the loss of a permit, a new one may name a slot that was tried.
      if (this.#untried.length === 0 && this.#permits.size === permits) return
      const limits = this.#timeLeft()
      await settleAll(this.#untried.splice(0, batch).map((slot) => this.#trySlot(slot, limits)))
    }
  }

  /** Invariant: while it has time, a caller that only tries takes no slot too many, which would turn another away. */
  #batchSize(mayWait: boolean): number {
    const { length } = this.#busy
    if (length < EXACT_TRIES) return this.#missing
    const hasTime = (this.#timeLeft().timeoutMs ?? Infinity) > TIME_IS_UP
    return !mayWait && hasTime ? this.#missing : Math.max(this.#missing, BATCH_GROWTH * length)
  }

  #tryPermits(count: number): Promise<void> {
    const limits = this.#timeLeft()
    const ask = () => this.#slots.tryPermit(1, 'EX', limits).then((got) => got && this.#add(got))
    return settleAll(times(count, ask))
  }

  async #trySlot(slot: number, limits: WaitOptions): Promise<void> {
    const lock = await this.#slots.try(this.#slots.nameOf(slot), limits)
    if (lock === undefined) this.#busy.push(slot)
    else this.#keep(slot, lock)
  }

  #keep(slot: number, lock: Lock): void {
    if (this.#missing > 0) this.#held.set(slot, lock)
    else lock.release()
  }

  /** Waits for the busy slots and for further permits, whichever come first. */
  async #waitForRest(stop: AbortController): Promise<void> {
    const signal = eitherSignal(this.#timeLeft().signal, stop.signal)
    const limits = (): WaitOptions => ({ ...this.#timeLeft(), signal })
    if (this.#weight > 1) abortWith(stop, (await this.#takeGuard(limits)).signal)
    for (const lock of this.#held.values()) abortWith(stop, lock.signal)
    const onError = (error: unknown): void => {
      if (stop.signal.aborted) return
      stop.abort(NOT_NEEDED)
      throw error
    }
    const onSlot = (slot: number, lock: Lock): void => {
      this.#keep(slot, lock)
      if (this.#missing === 0) stop.abort(NOT_NEEDED)
      else abortWith(stop, lock.signal)
    }
    const waitFor = (slot: number): Promise<void> =>
      this.#slots
        .wait(this.#slots.nameOf(slot), limits())
        .then((lock) => onSlot(slot, lock), onError)
    const waitForOther = async (): Promise<void> => {
      if (this.#unknown === 0) return
      this.#add(await this.#slots.waitForPermit(1, { ...limits(), atHead: true }))
      const named = this.#untried.splice(0)
      const [slot] = named
      const lock = slot && (await this.#slots.try(this.#slots.nameOf(slot), limits()))
      if (lock) onSlot(named.shift() ?? 0, lock)
      await settleAll([...named.map(waitFor), ...others(lock ? 0 : 1)])
    }
    const others = (count: number) => times(count, () => waitForOther().catch(onError))
    await settleAll([...this.#busy.map(waitFor), ...others(this.#missing)])
  }

  /**
   * Invariant: only the holder of `exports/several` holds slots or permits while it waits for more slots. So two such
   * callers never deadlock, whatever their sizes.
   */
  async #takeGuard(limits: () => WaitOptions): Promise<Lock> {
    const name = derivedName(this.#slots.name, 'several')
    this.#guard = await this.#slots.try(name, limits())
    if (this.#guard === undefined) this.#giveBack()
    this.#guard ??= await this.#slots.wait(name, limits())
    return this.#guard
  }

  /** A permit stays only with all its slots. Otherwise it would keep a free slot idle. */
  #admit(standsIn = false): Admission {
    const permits: Lock[] = []
    for (const [permit, named] of this.#permits) {
      if (named.every((slot) => this.#held.has(slot))) permits.push(permit)
      else if (standsIn && named.length === 1) standIn(this.#slots, permit, named[0] as number)
      else continue
      this.#permits.delete(permit)
    }
    const locks = [...this.#held.values()]
    this.#held.clear()
    return { locks, permits }
  }

  #withdraw(): void {
    this.#guard?.release()
    this.#guard = undefined
    this.#giveBack()
  }

  #giveBack(): void {
    releaseAll(this.#held.values())
    releaseAll(this.#permits.keys())
    for (const all of [this.#held, this.#permits, this.#known]) all.clear()
    this.#untried = []
    this.#busy = []
  }
}

function times<Item>(length: number, make: (at: number) => Item): Item[] {
  const items: Item[] = []
  for (let at = 0; at < length; at += 1) items.push(make(at))
  return items
}

/** Unlike `Promise.all`, leaves no request behind that could still be granted. */
async function settleAll(steps: readonly Promise<void>[]): Promise<void> {
  for (const end of await Promise.allSettled(steps)) if (end.status === 'rejected') throw end.reason
}
