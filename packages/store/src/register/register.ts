import { uptime } from 'node:os'
import type { Nearby, RegisterAnswer, RegisterRequest, SharedRecord } from '@holdfast/membership'
import { sharedRecordRefusal } from '@holdfast/membership/internal'
import { type Store, type StoredRecord, StoreSetupError } from '../store.ts'
import { Marks } from './marks.ts'
import { Secrets } from './secrets.ts'
import { TimelineGuard } from './timeline-guard.ts'

/** The record of one cluster in a store. */
export interface Register {
  /**
   * The secret by which the nodes know each other. The founder draws it, and the record carries it. So it may change
   * while this process is no member.
   */
  secret(): string
  /** Carries out a request of the machine. Never rejects. */
  answer(request: RegisterRequest): Promise<RegisterAnswer>
  /** Gives up the open requests, and the connections. */
  close(): Promise<void>
}

/** A register for a process that tells what it knows of its machine. */
export interface HostRegister extends Register {
  /** Call this before a program outside this process gets a promise. Give none when it returns false. */
  noteClient(): boolean
  /** Call this when peers reach this process only on loopback. Its cluster then has no other machine. */
  noteLoopback(): void
}

/** What a host may tell the register, and hear from it. */
export interface RegisterOptions {
  /**
   * True when nothing outside this process relies on its lease before `noteClient`. The next process on this machine then
   * need not wait for a promise. Default false.
   */
  readonly startsWithoutClients?: boolean
  /** Gets the exact place of the record, when the store has first passed its check. */
  readonly onPlace?: (place: string) => void
}

/** How long the first look at the store may take, ms. */
const FIRST_LOOK_MS = 5_000
const REASON_LENGTH_MAX = 400

/**
 * Rejects with `StoreSetupError` when the store or its record is not fit. A store that does not answer is no such
 * case: the machine goes on asking it.
 */
export async function openRegister(
  store: Store,
  cluster: string,
  options: RegisterOptions = {},
): Promise<HostRegister> {
  const register = new StoreRegister(store, cluster, options)
  try {
    const refusal = sharedRecordRefusal(recordIn(await register.ask({ withinMs: FIRST_LOOK_MS })))
    if (refusal !== undefined) throw new StoreSetupError(refusal)
  } catch (cause) {
    if (!StoreSetupError.is(cause)) return register
    await register.close()
    throw new StoreSetupError(`${store.description}: ${cause.message}`, { cause })
  }
  return register
}

type Outcome =
  | { readonly outcome: 'swapped' }
  | Omit<Extract<RegisterAnswer, { readonly outcome: 'found' }>, 'kind' | 'request'>

function recordIn(outcome: Outcome): unknown {
  return outcome.outcome === 'found' ? outcome.record : undefined
}

class StoreRegister implements HostRegister {
  readonly #store: Store
  readonly #cluster: string
  readonly #closed = new AbortController()
  readonly #secrets = new Secrets()
  readonly #marks: Marks
  readonly #guard = new TimelineGuard()
  /** The stamp of another cluster's record that this process has found as a member. It outlasts a restart of the node. */
  #rival: string | undefined
  #onPlace: RegisterOptions['onPlace']
  /** The incarnation that the store has heard of. */
  #noted: string | undefined
  #isChecked = false
  #isOnLoopback = false

  constructor(store: Store, cluster: string, options: RegisterOptions) {
    const { startsWithoutClients = false, onPlace } = options
    this.#onPlace = onPlace
    this.#store = store
    this.#cluster = cluster
    this.#marks = new Marks(JSON.stringify([store.description, cluster]), !startsWithoutClients)
  }

  readonly secret = (): string => this.#secrets.present

  noteClient(): boolean {
    return this.#marks.noteClient()
  }

  noteLoopback(): void {
    this.#isOnLoopback = true
  }

  async answer(request: RegisterRequest): Promise<RegisterAnswer> {
    const head = { kind: 'register-answer', request: request.request } as const
    const { by, seat, swap } = request
    try {
      this.#closed.signal.throwIfAborted()
      if (by !== undefined) this.#marks.note(by, seat ?? { era: 0 })
      if (seat !== undefined) this.#secrets.choose(seat.clusterId)
      const began = uptime()
      const outcome = await this.ask(request)
      const written = outcome.outcome === 'swapped' ? swap?.next : undefined
      if (by === undefined || this.#closed.signal.aborted) return { ...head, ...outcome }
      if (written !== undefined) {
        const wrote = this.#isOnLoopback ? undefined : { stamp: written.stamp, uptime: began }
        const { founded, epoch, clusterId } = written.view
        this.#marks.note(by, { era: founded + epoch, clusterId }, wrote)
      }
      const nearby = this.#nearby(written ?? validRecord(recordIn(outcome)))
      return { ...head, ...outcome, nearby }
    } catch (error) {
      if (StoreSetupError.is(error)) this.#isChecked = false
      return { ...head, outcome: 'unknown', reason: reasonOf(error).slice(0, REASON_LENGTH_MAX) }
    }
  }

  #nearby(record: SharedRecord | undefined): Nearby {
    const { members = [], ghosts = [] } = record?.view ?? {}
    const nearby = this.#marks.read([...members, ...ghosts], record?.stamp, record?.view.clusterId)
    return this.#isOnLoopback ? { ...nearby, ageMs: 0 } : nearby
  }

  #place(): string {
    return this.#store.place?.() ?? this.#store.description
  }

  async ask({
    by,
    swap,
    seat,
    timeline,
    withinMs,
  }: Omit<RegisterRequest, 'kind' | 'request'>): Promise<Outcome> {
    // The machine gives up first, and has the better words for it.
    const late = AbortSignal.timeout(Math.ceil(withinMs) + 20)
    const signal = AbortSignal.any([late, this.#closed.signal])
    if (!this.#isChecked) await this.#check(signal)
    if (by !== undefined && by.incarnation !== this.#noted) {
      this.#noted = by.incarnation
      await this.#store.noteStart?.(by.incarnation, signal)
    }
    if (swap !== undefined && (await this.#swap(swap, timeline, signal)))
      return { outcome: 'swapped' }
    const stored = await this.#store.read(this.#cluster, signal)
    // In this order a record of the new timeline never comes with the name of the old one.
    const present = await this.#store.timeline?.(signal)
    // Besides its time, this keeps `late` from the garbage collector.
    late.throwIfAborted()
    const found = this.#found(stored, seat)
    return { ...found, ...this.#guard.note(present, validRecord(recordIn(found))) }
  }

  #found(stored: StoredRecord | undefined, seat: RegisterRequest['seat']): Outcome {
    if (stored === undefined) return { outcome: 'found', record: undefined }
    const { secret, place = this.#place(), ...content } = parse(stored.text)
    const record = { ...content, stamp: stored.stamp }
    const clusterId = validRecord(record)?.view.clusterId
    if (seat === undefined && clusterId !== undefined) this.#secrets.adopt(clusterId, secret)
    if (seat !== undefined && seat.clusterId !== clusterId) this.#rival = stored.stamp
    return {
      outcome: 'found',
      record,
      ...(place !== this.#place() && { isForeign: true }),
      ...(stored.stamp === this.#rival && { isRival: true }),
    }
  }

  async #check(signal: AbortSignal): Promise<void> {
    await this.#store.check(this.#cluster, signal)
    this.#isChecked = true
    this.#onPlace?.(this.#place())
    this.#onPlace = undefined
  }

  async #swap(
    { expected, next }: NonNullable<RegisterRequest['swap']>,
    timeline: string | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    const condition = this.#guard.conditionFor(timeline)
    if (condition === undefined) return false
    const { stamp, ...content } = next
    const secret = this.#secrets.of(next.view.clusterId)
    const text = JSON.stringify({ ...content, secret, place: this.#place() })
    const isSwapped = await this.#store.swap(
      this.#cluster,
      expected,
      { stamp, text, ...condition },
      signal,
    )
    // The machine ignores a late answer, and must then read the record.
    signal.throwIfAborted()
    if (isSwapped) this.#secrets.choose(next.view.clusterId)
    return isSwapped
  }

  async close(): Promise<void> {
    this.#closed.abort()
    this.#marks.close()
    await this.#store.close()
  }
}

function validRecord(value: unknown): SharedRecord | undefined {
  return sharedRecordRefusal(value) === undefined ? (value as SharedRecord | undefined) : undefined
}

/** The machine refuses a record without fields. The parser's own message could show the secret. */
function parse(text: string): { readonly secret?: unknown; readonly place?: unknown } {
  try {
    return { ...JSON.parse(text) }
  } catch {
    return {}
  }
}

/** When a name has several addresses, Node.js gives the error of each, and no message of its own. */
function reasonOf(error: unknown): string {
  const { errors, message } = (error ?? {}) as Partial<AggregateError>
  return Array.isArray(errors) ? errors.map(reasonOf).join(', ') : String(message ?? error)
}
