/** Runs the register of `@holdfast/membership`, which makes all decisions, on a real store and host. */
import {
  type ProcessId,
  type RegisterAnswer,
  RegisterCore,
  type RegisterRequest,
  type Steps,
  sharedRecordRefusal,
} from '@holdfast/membership/internal'
import { waitByTimer } from '@holdfast/transport/internal'
import { type Store, StoreSetupError } from '../store.ts'
import type { PeerKeys } from './pair-credentials.ts'
import { StorePeerKeys } from './peer-keys.ts'
import type { ProofOfDeath } from './publish-deaths.ts'
import { runSteps } from './run-steps.ts'
import { SystemHost } from './system-host.ts'

/** The record of one cluster in a store. */
export interface Register {
  /** For the option `peerKeys` of a transport. It admits the nodes that have written their public key to the store. */
  readonly peerKeys: PeerKeys
  /** Executes a request of the state machine. Never rejects. */
  answer(request: RegisterRequest): Promise<RegisterAnswer>
  /** Aborts pending requests, and closes the connections. */
  close(): Promise<void>
}

/** A register to which the process also reports facts about its host. */
export interface HostRegister extends Register {
  /** Call this before granting a session lease to an external client. Grant none if it returns false. */
  noteClient(): boolean
  /** False while nothing outside this process has relied on its lease. */
  hadClients?(): boolean
  /** Call this when peers reach this process only on loopback. Its cluster then has no other machine. */
  noteLoopback(): void
  /** Call this when an incarnation in this process will never act again. Nobody waits out its outage time then. */
  noteEnd?(ended: ProcessId): void
  /** Those ends, for `publishDeaths`. `undefined` while the store has not passed its check. */
  deaths?(): ProofOfDeath | undefined
}

/** The options and callbacks of `openRegister`. */
export interface RegisterOptions {
  /**
   * True when nothing outside this process relies on its lease before `noteClient`. The next process on this
   * host then need not wait for session leases to expire. Default false.
   */
  readonly startsWithoutClients?: boolean
  /** Called with the record's exact location, when the store first passes its check. */
  readonly onPlace?: (place: string) => void
}

/** The timeout for the first check and read of the store, in ms. */
const FIRST_READ_TIMEOUT_MS = 5_000
const TIMED_OUT = 'The operation was aborted due to timeout'
const REASON_LENGTH_MAX = 400

/**
 * Rejects with `StoreSetupError` when the store or its record is unusable. An unavailable store is not an
 * error: the state machine keeps retrying.
 */
export async function openRegister(
  store: Store,
  cluster: string,
  options: RegisterOptions = {},
): Promise<HostRegister> {
  const register = new StoreRegister(store, cluster, options)
  try {
    const refusal = sharedRecordRefusal(await register.firstRecord())
    if (refusal !== undefined) throw new StoreSetupError(refusal)
  } catch (cause) {
    if (!StoreSetupError.is(cause)) return register
    await register.close()
    throw new StoreSetupError(`${store.description}: ${cause.message}`, { cause })
  }
  return register
}

class StoreRegister implements HostRegister {
  readonly peerKeys: StorePeerKeys
  readonly #store: Store
  readonly #cluster: string
  readonly #host: SystemHost
  readonly #core: RegisterCore
  readonly #closed = new AbortController()
  #onPlace: RegisterOptions['onPlace']
  /** The incarnation last reported to the store. */
  #noted: string | undefined
  #isChecked = false
  #hasPlace = false
  /** The timeout of the latest request on the record. It grows with the store's latency. */
  #withinMs = FIRST_READ_TIMEOUT_MS

  constructor(store: Store, cluster: string, { startsWithoutClients, onPlace }: RegisterOptions) {
    this.#onPlace = onPlace
    this.#store = store
    this.#cluster = cluster
    this.#host = new SystemHost(store, cluster)
    this.#core = new RegisterCore(cluster, this.#host, !startsWithoutClients)
    this.peerKeys = new StorePeerKeys(this.#host, this.#core, async () => {
      this.#closed.signal.throwIfAborted()
      await this.#run(this.#core.exchangeKeys(), { withinMs: 3 * this.#withinMs })
    })
  }

  readonly noteClient = (): boolean => this.#core.noteClient()
  readonly hadClients = (): boolean => this.#core.hadClients()
  readonly noteLoopback = (): void => this.#core.noteLoopback()
  readonly noteEnd = (ended: ProcessId): void => this.#core.noteEnd(ended)

  deaths(): ProofOfDeath | undefined {
    return this.#isChecked ? { cluster: this.#cluster, ...this.#core.deaths() } : undefined
  }

  async firstRecord(): Promise<unknown> {
    return (await this.#run(this.#core.read(), { withinMs: FIRST_READ_TIMEOUT_MS })).record
  }

  async answer(request: RegisterRequest): Promise<RegisterAnswer> {
    try {
      this.#closed.signal.throwIfAborted()
      const steps = this.#hasPlace ? this.#core.answer(request) : this.#answerAfterCheck(request)
      const answer = await this.#run(steps, request)
      if (request.table !== undefined) return answer
      this.#withinMs = request.withinMs
      if (this.#core.lacksKeys) void this.peerKeys.refresh()
      return answer
    } catch (error) {
      if (StoreSetupError.is(error) && request.table === undefined) this.#isChecked = false
      const reason = reasonOf(error).slice(0, REASON_LENGTH_MAX)
      return { kind: 'register-answer', request: request.request, outcome: 'unknown', reason }
    }
  }

  /** Until the first check, this process does not know which files of its host are its cluster's. */
  *#answerAfterCheck(request: RegisterRequest): Steps<RegisterAnswer> {
    return yield* this.#core.answer(request)
  }

  async #run<Result>(
    steps: Steps<Result>,
    { by, withinMs }: Pick<RegisterRequest, 'by' | 'withinMs'>,
  ): Promise<Result> {
    const late = new AbortController()
    const abort = (): void => late.abort(new DOMException(TIMED_OUT, 'TimeoutError'))
    // Let the state machine time out first: its error message is better.
    const cancel = waitByTimer(withinMs + 20, abort, false)
    const signal = AbortSignal.any([late.signal, this.#closed.signal])
    // `AbortSignal.timeout` would wake an idle node once more for each request.
    return await this.#runUntil(steps, by, signal).finally(cancel)
  }

  async #runUntil<Result>(
    steps: Steps<Result>,
    by: RegisterRequest['by'],
    signal: AbortSignal,
  ): Promise<Result> {
    if (!this.#isChecked) await this.#check(signal)
    if (by !== undefined && by.incarnation !== this.#noted) {
      this.#noted = by.incarnation
      await this.#store.noteStart?.(by.incarnation, signal)
    }
    return await runSteps(steps, this.#store, signal, this.#host)
  }

  async #check(signal: AbortSignal): Promise<void> {
    await this.#store.check(this.#cluster, signal)
    this.#isChecked = true
    this.#hasPlace = true
    this.#onPlace?.(this.#host.place())
    this.#onPlace = undefined
  }

  async close(): Promise<void> {
    this.#closed.abort()
    this.#core.close()
    this.#host.close()
    await this.#store.close()
  }
}

/** When a name has several addresses, Node.js gives the error of each, and no message of its own. */
function reasonOf(error: unknown): string {
  const { errors, message } = (error ?? {}) as Partial<AggregateError>
  return Array.isArray(errors) ? errors.map(reasonOf).join(', ') : String(message ?? error)
}
