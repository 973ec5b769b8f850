/** Opens a built-in store once more in the node's thread, and follows the program's changes to its settings. */
import type { Store } from '@holdfast/store'
import type { StoreSpec } from '@holdfast/store/internal'
import { delay } from '@holdfast/transport/timers'
import { loadAdapter } from '../daemon/adapters.ts'
import { messageOf } from '../options/errors.ts'
import { withBuffers } from './cloneable.ts'
import type { ToProgram } from './protocol.ts'
import { withoutWarnings } from './thread-warnings.ts'

/** A program that has not answered after this time counts as blocked, and its last settings apply. */
const BLOCKED_MS = 25

export class StoreCopy {
  /** Why the copy cannot serve, from now on. */
  obstacle: string | undefined
  /** As in `StoreSpec`. */
  hasHooks = false
  readonly #program: ToProgram
  readonly #poolOptions: Record<string, unknown> = {}
  /** Set until the program has answered, so that a blocked program delays only one call. */
  #refreshing: Promise<unknown> | undefined
  #lastPassword: unknown

  constructor(program: ToProgram) {
    this.#program = program
  }

  /** Resolves with `undefined` if there is an obstacle. */
  async open(): Promise<Store | undefined> {
    try {
      const spec = await this.#fetchSpec()
      return spec && withoutWarnings(await loadAdapter(spec, this.#poolOptions))
    } catch (error) {
      this.obstacle = messageOf(error)
      return undefined
    }
  }

  async refresh(): Promise<void> {
    this.#refreshing ??= Promise.race([this.#fetchSpec(), delay(BLOCKED_MS)])
    await this.#refreshing
  }

  /** Like `refresh`, but waits for a blocked program. */
  async awaitSpec(): Promise<void> {
    await this.#fetchSpec()
  }

  async #fetchSpec(): Promise<StoreSpec | undefined> {
    const spec = await this.#program.call('storeSpec').catch(obstacleOf)
    this.#refreshing = undefined
    if (typeof spec === 'string') {
      this.obstacle ??= spec
      return undefined
    }
    if (spec.kind !== 'postgres') return spec
    for (const key of Object.keys(this.#poolOptions)) delete this.#poolOptions[key]
    const password = (parameters: object): Promise<unknown> => this.#password(parameters)
    Object.assign(this.#poolOptions, poolOptionsOf(spec), spec.asksPassword && { password })
    this.hasHooks = spec.hasHooks === true
    Object.assign(process.env, spec.env)
    return spec
  }

  /** Waits for a slow password function, but not for a blocked program. */
  async #password(parameters: object = {}): Promise<unknown> {
    const plain = Object.entries(parameters).filter(([, value]) => value !== Object(value))
    const fresh = this.#program
      .call('storePassword', Object.fromEntries(plain))
      .then((password) => {
        this.#lastPassword = password
        return true
      })
    while (!(await Promise.race([fresh, delay(BLOCKED_MS, false)]))) {
      await this.refresh()
      if (this.#refreshing !== undefined && this.#lastPassword !== undefined) break
    }
    return this.#lastPassword
  }
}

/** Opens a copy that never calls the program. */
export async function openForExit(spec: StoreSpec): Promise<Store> {
  const isPostgres = spec.kind === 'postgres'
  if (isPostgres) Object.assign(process.env, spec.env)
  return withoutWarnings(await loadAdapter(spec, isPostgres ? poolOptionsOf(spec) : {}))
}

function poolOptionsOf({ options, setup }: Extract<StoreSpec, { kind: 'postgres' }>): object {
  const onConnect = (client: { query(sql: string): unknown }): unknown => client.query(setup ?? '')
  return { ...withBuffers(options), ...(setup && { onConnect }) }
}

/** The message of a failed clone quotes the program's source, which may contain a secret. */
function obstacleOf({ name, message }: Error): string {
  return name === 'DataCloneError'
    ? 'an option of the pool, such as ssl, contains a function or a native object'
    : message
}
