/**
 * The range locks (pieces) of one open file. They share an owner, so they may overlap briefly.
 *
 * Invariant: no byte that the owner keeps across a change is ever free in between. A change has two steps:
 *
 * 1. **Take** everything the owner is to hold, by a request or by a conversion that gives nothing up. Only
 *    this step can be refused, and then nothing has changed.
 * 2. **Give back** the rest, by unlocks and down-conversions.
 *
 * Most changes need only one. Step 2 must await the answer to step 1, because after a node crash the cluster
 * protects only grants that the program has received. If both were pipelined, a crash could lose the new lock
 * after the old one had shrunk, and another owner could lock the bytes.
 *
 * The table of pieces is updated after the node answers, and only for the steps that succeeded.
 */
import { overlaps } from '@holdfast/lock-engine/internal'
import type { LockRange } from '@holdfast/session/internal'
import { LockTimeoutError } from '../base/errors.ts'
import { outcomeError } from '../base/outcome-error.ts'
import type { WaitOptions } from '../base/waiting.ts'
import { convertWithTimeout } from '../lock/convert-with-timeout.ts'
import type { Lock } from '../lock/lock.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import { engineModes, type FileLockMode, type Span } from './byte-range.ts'
import { onlyGains, type Plan, planChange } from './plan.ts'
import { SortedRanges } from './sorted-ranges.ts'

/** One lock of the engine, with the range and the mode that the owner has by it. */
export interface Piece extends Span {
  readonly lock: Lock
}

/** The fencing token of a range; `undefined` for reading. */
export type Token = bigint | undefined

/** Asks for a further lock of the owner. Rejects with `LockDeniedError` instead of waiting. */
type Request = (span: Span, limits: WaitOptions) => Promise<Lock>

/** The caller awaits each change before it begins the next. */
export class Pieces {
  readonly #sorted = new SortedRanges<Piece>()
  readonly #request: Request
  readonly #loss: AbortController
  readonly #onStop: (reason: Error) => void

  /** `loss` aborts when any piece is lost. `onStop` hears that `close` asks the work to stop. */
  constructor(request: Request, loss: AbortController, onStop: (reason: Error) => void) {
    this.#onStop = onStop
    this.#request = request
    this.#loss = loss
  }

  all(): readonly Piece[] {
    return this.#sorted.all()
  }

  touch(range: LockRange): boolean {
    return this.#sorted.around(range).length > 0
  }

  /** The first piece, if the range covers all that the owner has. */
  firstIfAllIn({ start, end }: LockRange): Piece | undefined {
    const { first, last } = this.#sorted
    return first && last && start <= first.start && last.end <= end ? first : undefined
  }

  /** Checks the session lease, so that `loss` has aborted if it has expired. */
  checkLease(): void {
    void this.#sorted.first?.lock.held
  }

  /** Locks the range. Rejects with `LockDeniedError` when another owner is in the way. */
  async lock(span: Span, limits: WaitOptions): Promise<Token> {
    const plan = this.#plan(span, span.mode)
    const { merged = span, covered } = plan
    const reused = covered.find((piece) => onlyGains(piece, merged) || isAt(piece, merged))
    if (reused === undefined) return await this.#finish(plan, this.#take(merged, limits), limits)
    const gains = onlyGains(reused, merged) && !onlyGains(merged, reused)
    if (gains) await convert(reused, merged, limits)
    await this.#giveBack(plan, [{ ...merged, lock: reused.lock }])
    return reused.lock.token
  }

  /** Notes a granted lock that touches no piece. */
  insert(granted: Piece): void {
    this.#sorted.add(granted)
    this.#watch(recordOf(granted.lock))
  }

  /** Pieces come and go within one hold, so their own signals say nothing about it. */
  #watch(record: LockRecord): void {
    record.onStop(this.#onStop)
    record.onEnd(() => {
      if (!this.#loss.signal.aborted && record.lostError()) this.#loss.abort(record.lostError())
    })
  }

  /** Locks the range of a lock that the owner was granted. Unlocks it when that fails. */
  add(granted: Piece): Promise<Token> {
    const plan = this.#plan(granted, granted.mode)
    return this.#finish(plan, widen(granted, plan.merged ?? granted), {})
  }

  async unlock(range: LockRange): Promise<void> {
    const plan = this.#plan(range, undefined)
    await this.#giveBack(plan, plan.tail === undefined ? [] : [await this.#take(plan.tail, {})])
  }

  /** Unlocks all pieces, lost or not. */
  async clear(): Promise<void> {
    const all = this.all()
    for (const piece of all.toReversed()) this.#sorted.delete(piece)
    await Promise.all(all.map(({ lock }) => lock[Symbol.asyncDispose]()))
  }

  #plan(range: LockRange, mode: FileLockMode | undefined): Plan<Piece> {
    return planChange(this.#sorted.around(range), range, mode)
  }

  /** The rest of a change whose merged range gets a new lock. */
  async #finish(plan: Plan<Piece>, main: Promise<Piece>, limits: WaitOptions): Promise<Token> {
    const { tail } = plan
    const taken = tail ? await allOrNone([main, this.#take(tail, limits)]) : [await main]
    await this.#giveBack(plan, taken)
    return taken[0]?.lock.token
  }

  async #take(span: Span, limits: WaitOptions): Promise<Piece> {
    return { ...span, lock: await this.#request(span, limits) }
  }

  /** The second step. `taken`: the new pieces. The first one may have the lock of a covered piece. */
  async #giveBack({ covered, cut }: Plan<Piece>, taken: readonly Piece[]): Promise<void> {
    const reused = covered.find(({ lock }) => lock === taken[0]?.lock)
    const fresh = reused === undefined ? taken : taken.slice(1)
    const steps: Step[] = [
      ...covered.map((piece) => ({ piece, kept: piece === reused ? taken[0] : undefined })),
      ...cut,
    ]
    for (const { lock } of fresh) this.#watch(recordOf(lock))
    const ends = await Promise.allSettled(steps.map(carryOut))
    const done = steps.filter((_, at) => ends[at]?.status === 'fulfilled')
    for (const { piece } of done) this.#sorted.delete(piece)
    const left = done.flatMap(({ piece, kept }) => (kept ? { ...kept, lock: piece.lock } : []))
    const failure = ends.find((end) => end.status === 'rejected')
    if (failure === undefined) {
      for (const piece of [...left, ...fresh]) this.#sorted.add(piece)
      return
    }
    // Without any step done, the old pieces still have all that the owner had.
    if (done.length === 0) await Promise.all(fresh.map(({ lock }) => lock[Symbol.asyncDispose]()))
    else await this.#addOrEnd([...left, ...fresh], failure.reason)
    throw failure.reason
  }

  /** Records a partly applied change. If the resulting pieces overlap, the file is treated as lost. */
  async #addOrEnd(pieces: readonly Piece[], error: unknown): Promise<void> {
    for (const piece of pieces) {
      if (!this.#sorted.around(piece).some((other) => overlaps(piece, other))) {
        this.#sorted.add(piece)
        continue
      }
      this.#loss.abort(error)
      await piece.lock[Symbol.asyncDispose]()
    }
  }
}

/** What becomes of one piece in the second step. Without `kept` it is unlocked. */
interface Step {
  readonly piece: Piece
  readonly kept: Span | undefined
}

function carryOut({ piece, kept }: Step): Promise<void> | undefined {
  if (kept === undefined) return piece.lock.unlock()
  return onlyGains(piece, kept) ? undefined : convert(piece, kept)
}

/** Converts without waiting for other owners. Resolves when the master has carried the conversion out. */
async function convert(piece: Piece, to: Span, limits: WaitOptions = {}): Promise<void> {
  const record = recordOf(piece.lock)
  const subject = { resource: record.resource, mode: engineModes[to.mode] }
  const completion = await convertWithTimeout(record, subject.mode, {
    ...limits,
    range: to,
    noQueue: true,
    // The master answers a conversion to a lower mode only when it changes the value block, which files do not use.
    invalidate: piece.mode === 'write' && to.mode === 'read',
  })
  if (completion?.outcome === 'granted') return
  limits.signal?.throwIfAborted()
  if (completion === undefined) throw new LockTimeoutError(subject, 'its node has not answered')
  throw outcomeError(subject, completion, record.home.ended)
}

/** Extends a new lock over bytes that the owner has, so no other owner is in the way. Unlocks it when that fails. */
async function widen(fresh: Piece, to: Span): Promise<Piece> {
  try {
    if (!isAt(fresh, to)) await convert(fresh, to)
    return { ...to, lock: fresh.lock }
  } catch (error) {
    await fresh.lock[Symbol.asyncDispose]()
    throw error
  }
}

/** Unlocks the other pieces when one cannot be had. */
async function allOrNone(taking: readonly Promise<Piece>[]): Promise<readonly Piece[]> {
  const ends = await Promise.allSettled(taking)
  const taken = ends.flatMap((end) => (end.status === 'fulfilled' ? [end.value] : []))
  const failure = ends.find((end) => end.status === 'rejected')
  if (failure === undefined) return taken
  await Promise.all(taken.map(({ lock }) => lock[Symbol.asyncDispose]()))
  throw failure.reason
}

function isAt(one: LockRange, other: LockRange): boolean {
  return one.start === other.start && one.end === other.end
}

function recordOf(lock: Lock): LockRecord {
  return lock.handle as LockRecord
}
