/**
 * Runs the transactions on rows. They have their own connections, so that a blocked one delays no keepalive.
 * While logins fail, as at a connection limit, they leave their slot to the record, and share its connection.
 */
import type { Client } from 'pg'
import type { Settings } from '../settings.ts'
import { Connections } from './connections.ts'
import { type Transaction, transact } from './transaction.ts'

/** Longer than the interval at which the record's connection is renewed, which needs a free slot. */
const SHARE_S = 15
/** The server's timeouts. A blocked backend keeps its slot, or a pooler's connection, for so long. */
const STATEMENT_MS = { own: 10_000, shared: 250 }
/** When a shared connection that stays silent is given back. */
const SHARED_CALL_MS = 2_000

export class RowConnections {
  readonly #own: Connections
  readonly #shared: Connections
  #sharesUntilS = 0
  #loginError: unknown

  constructor(settings: Settings, ofRecord: Connections) {
    this.#own = new Connections(settings)
    this.#shared = ofRecord
    ofRecord.onLoginFailure = (): void => this.#startSharing()
    this.#own.onLoginFailure = (error): void => {
      this.#loginError = error
    }
  }

  async run<Row>(transaction: Transaction, signal: AbortSignal): Promise<Row[]> {
    if (this.#isSharing() && this.#mayShare()) return await this.#runShared(transaction, signal)
    const limited = { ...transaction, timeoutMs: STATEMENT_MS.own }
    try {
      return await this.#own.use(limited.operation, (client) => transact(client, limited), signal)
    } catch (error) {
      // A write may have happened. Any failed read counts, because a full pooler accepts the login and then waits.
      if (transaction.operation === 'write' && error !== this.#loginError) throw error
      if (!this.#mayShare()) throw error
      this.#startSharing()
      return await this.#runShared(transaction, signal)
    } finally {
      if (this.#isSharing()) this.close()
    }
  }

  close(): void {
    this.#own.close()
  }

  #isSharing(): boolean {
    return process.uptime() < this.#sharesUntilS
  }

  /** On a slow server a shared call would time out, and cost the keepalive writes their time and their connection. */
  #mayShare(): boolean {
    return this.#shared.latencyMs < SHARED_CALL_MS / 2
  }

  #startSharing(): void {
    this.#sharesUntilS = process.uptime() + SHARE_S
    this.close()
  }

  async #runShared<Row>(transaction: Transaction, signal: AbortSignal): Promise<Row[]> {
    let refusal: unknown
    // A rejection would close the connection, and another client might take its slot.
    const execute = (client: Client): Promise<unknown[]> =>
      transact(client, { ...transaction, timeoutMs: STATEMENT_MS.shared }).catch(async (error) => {
        refusal = error
        await client.query('ROLLBACK').catch(() => Promise.reject(error))
        return []
      })
    const late = AbortSignal.timeout(SHARED_CALL_MS)
    const limit = AbortSignal.any([signal, late])
    const rows = await this.#shared.use<Row>(transaction.operation, execute, limit)
    // This keeps `late` from being garbage-collected.
    late.throwIfAborted()
    if (refusal !== undefined) throw refusal
    return rows
  }
}
