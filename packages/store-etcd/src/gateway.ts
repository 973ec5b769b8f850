/** A client of the JSON gateway, which each server of etcd has on its client port. */
import { Agent, request } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { json } from 'node:stream/consumers'
import { StoreSetupError } from '@holdfast/store'
import type { Settings } from './settings.ts'

/** Status codes of gRPC. */
const PERMISSION_DENIED = 7
const UNAUTHENTICATED = 16

const IDLE_MS = 5_000

export class Gateway {
  readonly #settings: Settings
  readonly #agent: Agent
  /** How often a server has failed. The next one in the list takes its place. */
  #failures = 0
  #token: string | undefined

  constructor(settings: Settings) {
    const options = { keepAlive: true, timeout: IDLE_MS }
    this.#settings = settings
    this.#agent = settings.tls
      ? new SecureAgent({ ...options, ...settings.tls })
      : new Agent(options)
  }

  /** Tries each server once. A repeated swap does no harm, because its stamp is new. */
  async call<Answer>(path: string, body: object, signal: AbortSignal): Promise<Answer> {
    const { servers } = this.#settings
    for (let tries = 1; ; tries += 1) {
      const failures = this.#failures
      try {
        return (await this.#callOne(
          new URL(path, servers[failures % servers.length]),
          body,
          signal,
        )) as Answer
      } catch (error) {
        this.#failures = failures + 1
        this.#token = undefined
        if (tries >= servers.length || signal.aborted || StoreSetupError.is(error)) throw error
      }
    }
  }

  close(): void {
    for (const sockets of Object.values(this.#agent.freeSockets)) {
      for (const socket of [...(sockets ?? [])]) socket.destroy()
    }
  }

  async #callOne(url: URL, body: object, signal: AbortSignal): Promise<Reply> {
    const { login } = this.#settings
    if (this.#token !== undefined) {
      const reply = await this.#post(url, body, signal)
      // A token expires after some minutes without use.
      if (reply.code !== UNAUTHENTICATED) return unlessFailed(reply)
    }
    this.#token = undefined
    if (login !== undefined) {
      this.#token = unlessFailed(
        await this.#post(new URL('/v3/auth/authenticate', url), login, signal),
      ).token
    }
    return unlessFailed(await this.#post(url, body, signal))
  }

  #post(url: URL, body: object, signal: AbortSignal): Promise<Reply> {
    signal.throwIfAborted()
    const headers = this.#token === undefined ? {} : { authorization: this.#token }
    return new Promise((resolve, reject) => {
      request(url, { method: 'POST', agent: this.#agent, headers, signal }, (response) => {
        const { statusCode } = response
        const isRefusal = statusCode === 400 || statusCode === 404
        const Failure = isRefusal ? StoreSetupError : Error
        const fail = (): void =>
          reject(
            new Failure(
              `${url.host} answers with HTTP status ${statusCode}, and not as the JSON gateway of etcd 3.4 or later`,
            ),
          )
        json(response).then((reply) => (isReply(reply) ? resolve(reply) : fail()), fail)
      })
        .on('error', (cause) => reject(explain(cause)))
        .end(JSON.stringify(body))
    })
  }
}

interface Reply {
  /** Present after a success. */
  readonly header?: object
  readonly token?: string
  /** Present after a failure. */
  readonly code?: number
  readonly message?: string
}

function isReply(value: unknown): value is Reply {
  const { header, code } = Object(value) as Reply
  return header !== undefined || typeof code === 'number'
}

function unlessFailed(reply: Reply): Reply {
  const { header, code, message = '' } = reply
  if (header !== undefined) return reply
  if (code === PERMISSION_DENIED) {
    throw new StoreSetupError(
      `${message}: grant the user readwrite on the prefix of the URL, by default holdfast/`,
    )
  }
  if (/authentication|user name is empty/.test(message)) {
    throw new StoreSetupError(
      `the server refuses the login (${message}): check the user and the password`,
    )
  }
  throw new Error(message)
}

function explain(cause: Error): Error {
  if (!/certificate|wrong version number/.test(cause.message)) return cause
  const advice = 'use etcds:// for a server with TLS, and check ca, cert and key'
  return new StoreSetupError(`${cause.message.trim()}: ${advice}`, { cause })
}
