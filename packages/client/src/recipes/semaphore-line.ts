/**
 * Keeps the order of callers whose permits name busy slots. They have left the queue, and each would wait for
 * another slot.
 *
 * A caller's *rank* is the token of its first permit. It locks that unit of `exports/line-of-3`, and *leads* while it
 * also has all lower ones. Only the leader waits for slots. The others give their permits back, and pause the queue.
 */
import { timeoutClock, type WaitOptions } from '../base/waiting.ts'
import type { Lock } from '../lock/lock.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import { NamedLockspace } from '../lockspace/lockspace.ts'
import type { Slots } from './semaphore-slots.ts'

/** How long a program keeps the permit of another's slot, in ms. */
const STAND_IN_MS = 10_000

export class Line {
  readonly #slots: Slots
  readonly #rank: bigint
  readonly #timeLeft: () => WaitOptions
  #place: Lock | undefined
  #pause: Lock | undefined

  constructor(slots: Slots, rank: bigint, timeLeft: () => WaitOptions) {
    this.#slots = slots
    this.#rank = rank
    this.#timeLeft = timeLeft
  }

  /** Resolves with the lead, unless an earlier caller is in the line. An earlier one that comes later is blocked by it. */
  async join(): Promise<Lock | undefined> {
    const own = { start: this.#rank, end: this.#rank }
    this.#place = await this.#slots.waitInLine({ ...this.#timeLeft(), range: own })
    return await this.#slots.tryInLine(this.#forLead())
  }

  /** The pause comes before `giveBack`, so that no later caller gets those permits. */
  async waitForLead(giveBack: () => void): Promise<Lock> {
    this.#pause ??= await this.#slots.pauseQueue(this.#timeLeft())
    giveBack()
    return await this.#slots.waitInLine(this.#forLead())
  }

  #forLead(): Parameters<Slots['waitInLine']>[0] {
    return { ...this.#timeLeft(), mode: 'PR', range: { start: 0n, end: this.#rank - 1n } }
  }

  get hasFollowers(): boolean {
    return this.#place !== undefined && isBlocking(this.#place)
  }

  leave(): void {
    this.#place?.release()
    this.#pause?.release()
  }
}

export function isBlocking({ handle }: Lock): boolean {
  return (handle as LockRecord).isBlocking
}

/** Keeps a permit until its slot is free, as the slot's holder should have. So the next caller gets a free one. */
export function standIn(slots: Slots, permit: Lock, slot: number): void {
  NamedLockspace.contextOf(slots.lockspace)?.manager.drain.ignored.add(permit.handle)
  const end = new AbortController()
  const stopTimer = timeoutClock.wait(STAND_IN_MS, () => end.abort())
  void slots
    .wait(slots.nameOf(slot), { signal: end.signal })
    .then((lock) => lock.release())
    .catch(() => undefined)
    .then(() => permit.release())
    .finally(stopTimer)
}
