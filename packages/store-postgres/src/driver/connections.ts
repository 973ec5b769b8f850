import type { Socket } from 'node:net'
import { StoreSetupError } from '@holdfast/store'
import type { Client, ClientConfig, QueryResult, QueryResultRow } from 'pg'

/** Only the member that writes keeps a connection. The others would find theirs broken when they need it. */
const IDLE_MS = 5_000

/** Opens connections as they are needed, and keeps one. */
export class Connections {
  readonly #config: ClientConfig
  #idle: Client | undefined

  constructor(config: ClientConfig) {
    this.#config = config
  }

  /**
   * Runs one statement. At the signal it drops the connection, and sends no cancel. A server that waits for its standby
   * answers a cancel with success and a warning, although a failover would lose the write.
   */
  async query<Row extends QueryResultRow>(
    text: string,
    values: readonly unknown[],
    signal: AbortSignal,
  ): Promise<QueryResult<Row>> {
    const { Client } = await driver()
    signal.throwIfAborted()
    const kept = this.#take()
    const client = kept ?? this.#watch(new Client(this.#config))
    const drop = (): void => void socketOf(client).destroy()
    let warning: string | undefined
    const onNotice = ({
      code,
      message,
    }: Partial<Record<'code' | 'message', string | undefined>>): void => {
      if (code === '01000') warning = message
    }
    signal.addEventListener('abort', drop)
    try {
      if (kept === undefined) await client.connect()
      const result = await client.on('notice', onNotice).query<Row>(text, [...values])
      if (warning !== undefined) throw new Error(warning)
      this.#keep(client.off('notice', onNotice))
      return result
    } catch (error) {
      drop()
      throw signal.aborted ? signal.reason : error
    } finally {
      signal.removeEventListener('abort', drop)
    }
  }

  /** Does not wait for the server, which may hang. */
  close(): void {
    const client = this.#idle
    this.#idle = undefined
    void client?.end()
  }

  #watch(client: Client): Client {
    const forget = (): void => {
      if (this.#idle === client) this.#idle = undefined
    }
    return client.on('error', forget).on('end', forget)
  }

  #take(): Client | undefined {
    const client = this.#idle
    this.#idle = undefined
    if (client !== undefined) socketOf(client).setTimeout(0).off('timeout', this.#onIdle).ref()
    return client
  }

  #keep(client: Client): void {
    this.close()
    this.#idle = client
    socketOf(client).setTimeout(IDLE_MS, this.#onIdle).unref()
  }

  readonly #onIdle = (): void => this.close()
}

function socketOf(client: Client): Socket {
  return client.connection.stream as Socket
}

async function driver(): Promise<{ readonly Client: typeof Client }> {
  try {
    return (await import('pg')).default
  } catch (cause) {
    throw new StoreSetupError(
      'the driver is missing: run "npm install pg" where Holdfast is installed',
      { cause },
    )
  }
}
