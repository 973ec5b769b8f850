import { randomBytes } from 'node:crypto'
import {
  type RegisterAnswer,
  type RegisterRequest,
  sharedRecordRefusal,
} from '@holdfast/membership'
import { type Store, StoreSetupError } from '../store.ts'

/** The record of one cluster in a store. */
export interface Register {
  /**
   * The secret by which the nodes know each other. The founder draws it, and the record carries it. So it may change
   * until this process has read a record.
   */
  secret(): string
  /** Carries out a request of the machine. Never rejects. */
  answer(request: RegisterRequest): Promise<RegisterAnswer>
  /** Gives up the open requests, and the connections. */
  close(): Promise<void>
}

/** How long the first look at the store may take, ms. */
const FIRST_LOOK_MS = 5_000
const REASON_LENGTH_MAX = 400

/**
 * Rejects with `StoreSetupError` when the store or its record is not fit. A store that does not answer is no such
 * case: the machine goes on asking it.
 */
export async function openRegister(store: Store, cluster: string): Promise<Register> {
  const register = new StoreRegister(store, cluster)
  try {
    const refusal = sharedRecordRefusal(await register.ask(undefined, FIRST_LOOK_MS).then(recordIn))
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
  | { readonly outcome: 'found'; readonly record: unknown }

function recordIn(outcome: Outcome): unknown {
  return outcome.outcome === 'found' ? outcome.record : undefined
}

class StoreRegister implements Register {
  readonly #store: Store
  readonly #cluster: string
  readonly #closed = new AbortController()
  #secret = randomBytes(32).toString('base64url')
  #isChecked = false

  constructor(store: Store, cluster: string) {
    this.#store = store
    this.#cluster = cluster
  }

  readonly secret = (): string => this.#secret

  async answer({ request, swap, withinMs }: RegisterRequest): Promise<RegisterAnswer> {
    const head = { kind: 'register-answer', request } as const
    try {
      return { ...head, ...(await this.ask(swap, withinMs)) }
    } catch (error) {
      if (StoreSetupError.is(error)) this.#isChecked = false
      return { ...head, outcome: 'unknown', reason: reasonOf(error).slice(0, REASON_LENGTH_MAX) }
    }
  }

  async ask(swap: RegisterRequest['swap'], withinMs: number): Promise<Outcome> {
    // The machine gives up first, and has the better words for it.
    const late = AbortSignal.timeout(Math.ceil(withinMs) + 20)
    const signal = AbortSignal.any([late, this.#closed.signal])
    if (!this.#isChecked) await this.#store.check(this.#cluster, signal)
    this.#isChecked = true
    if (swap !== undefined) {
      const { stamp, ...content } = swap.next
      const text = JSON.stringify({ ...content, secret: this.#secret })
      if (await this.#store.swap(this.#cluster, swap.expected, { stamp, text }, signal)) {
        return { outcome: 'swapped' }
      }
    }
    const stored = await this.#store.read(this.#cluster, signal)
    // Besides its time, this keeps `late` from the garbage collector.
    late.throwIfAborted()
    if (stored === undefined) return { outcome: 'found', record: undefined }
    const { secret, ...content } = parse(stored.text)
    if (typeof secret === 'string' && /^[\w-]{43}$/.test(secret)) this.#secret = secret
    return { outcome: 'found', record: { ...content, stamp: stored.stamp } }
  }

  async close(): Promise<void> {
    this.#closed.abort()
    await this.#store.close()
  }
}

/** The machine refuses a record without fields. The parser's own message could show the secret. */
function parse(text: string): { readonly secret?: unknown } {
  try {
    return { ...JSON.parse(text) }
  } catch {
    return {}
  }
}

/** When a name has several addresses, Node.js gives the error of each, and no message of its own. */
function reasonOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(reasonOf).join(', ')
  return error instanceof Error ? error.message : String(error)
}
