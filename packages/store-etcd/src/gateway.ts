/** A client of the JSON gateway, which each server of etcd has on its client port. */
import { Agent, request } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { text } from 'node:stream/consumers'
import { StoreSetupError } from '@holdfast/store'
import { connectWith, lookupOf } from '@holdfast/store/internal'
import { diagnoseDisconnect, gatewayRejection, setupErrorIn } from './errors.ts'
import type { Settings } from './settings.ts'

/** A status code of gRPC. */
const UNAUTHENTICATED = 16

const IDLE_MS = 5_000
/** A new connection follows a changed DNS name or proxy, and renewed certificates. */
const AGE_S = 10
/** The timeout for all servers together. One that does not respond within its share is not compared. */
const COMPARE_MS = 1_500

export class Gateway {
  readonly #settings: Settings
  #agent: Agent
  #next: { readonly agent: Agent; readonly isReady: boolean } | undefined
  /** How often a server has failed. The next one in the list takes its place. */
  #failures = 0
  #token: string | undefined
  #renewedAtS = 0
  #hasCompared = false
  #queueTail: Promise<unknown> = Promise.resolve()

  constructor(settings: Settings) {
    this.#settings = settings
    this.#agent = this.#newAgent()
  }

  #newAgent(): Agent {
    const { tls } = this.#settings
    const options = { keepAlive: true, timeout: IDLE_MS, lookup: lookupOf() }
    // A resumed TLS session would keep using the old certificate.
    const agent = tls ? new SecureAgent({ ...options, maxCachedSessions: 0 }) : new Agent(options)
    const connect = agent.createConnection.bind(agent)
    agent.createConnection = (target, done) => {
      this.#renewedAtS = process.uptime()
      return connect(target, done)
    }
    if (tls) connectWith(agent, async () => ({ secureContext: await tls() }))
    return agent
  }

  /** Tries a new connection beside the old one, which serves on until that has worked. */
  #renew(server: URL): void {
    const next = { agent: this.#newAgent(), isReady: false }
    this.#next?.agent.destroy()
    this.#next = next
    request(new URL('/version', server), { agent: next.agent }, (response) =>
      response.resume().on('end', () => {
        next.isReady = Number(response.statusCode) < 500
      }),
    )
      .on('socket', (socket) => socket.unref())
      .on('error', () => undefined)
      .end()
  }

  /** Calls are serialized, so that one connection serves them all. */
  call<Answer>(path: string, body: object, signal: AbortSignal): Promise<Answer> {
    return this.#enqueue(() => this.#callAny<Answer>(path, body, signal), signal)
  }

  /** Makes the call at each server, once. Rejects with `StoreSetupError` when two of them are of different clusters. */
  compareServers(path: string, body: object, signal: AbortSignal): Promise<void> {
    const { servers } = this.#settings
    if (this.#hasCompared || servers.length < 2) return Promise.resolve()
    return this.#enqueue(async () => {
      const hosts = new Map<string, string>()
      for (const server of servers) {
        const late = AbortSignal.timeout(Math.ceil(COMPARE_MS / servers.length))
        const limit = AbortSignal.any([signal, late])
        const reply = await this.#callOne(new URL(path, server), body, limit).catch(() => undefined)
        this.#token = undefined
        this.close()
        const id = late.aborted ? undefined : reply?.header?.cluster_id
        if (id !== undefined) hosts.set(id, server.host)
      }
      this.#hasCompared = hosts.size < 2
      if (this.#hasCompared) return
      const names = [...hosts.values()].join(' and ')
      throw new StoreSetupError(
        `${names} are not of one etcd cluster: name only the servers of one`,
      )
    }, signal)
  }

  #enqueue<Result>(operation: () => Promise<Result>, signal: AbortSignal): Promise<Result> {
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(signal.reason)
      signal.throwIfAborted()
      signal.addEventListener('abort', abort)
      this.#queueTail = this.#queueTail
        .then(operation)
        .then(resolve, reject)
        .finally(() => signal.removeEventListener('abort', abort))
    })
  }

  /** Tries each server once. Retrying a compare-and-swap is harmless, because its new stamp is unique. */
  async #callAny<Answer>(path: string, body: object, signal: AbortSignal): Promise<Answer> {
    signal.throwIfAborted()
    if (this.#next?.isReady) {
      this.#agent.destroy()
      this.#agent = this.#next.agent
      this.#next = undefined
    }
    const { servers } = this.#settings
    for (let tries = 1; ; tries += 1) {
      const failures = this.#failures
      try {
        const url = new URL(path, servers[failures % servers.length])
        const reply = await this.#callOne(url, body, signal)
        if (process.uptime() >= this.#renewedAtS + AGE_S) this.#renew(url)
        return reply as Answer
      } catch (error) {
        this.#failures = failures + 1
        this.#token = undefined
        this.close()
        if (tries >= servers.length || signal.aborted || StoreSetupError.is(error)) throw error
      }
    }
  }

  close(): void {
    this.#next?.agent.destroy()
    this.#next = undefined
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
      const reply = await this.#post(new URL('/v3/auth/authenticate', url), login, signal)
      // One URL must work before and after authentication is switched on.
      if (!reply.message?.includes('authentication is not enabled'))
        this.#token = unlessFailed(reply).token
    }
    return unlessFailed(await this.#post(url, body, signal))
  }

  #post(url: URL, body: object, signal: AbortSignal): Promise<Reply> {
    signal.throwIfAborted()
    const headers = this.#token === undefined ? {} : { authorization: this.#token }
    return new Promise((resolve, reject) => {
      const options = { method: 'POST', agent: this.#agent, headers, signal }
      const sent = request(url, options, (response) => {
        const { socket } = response
        text(response)
          .then((responseBody) => {
            const reply = replyIn(responseBody, response.statusCode, url)
            const rejection = gatewayRejection(reply.message, socket)
            if (rejection !== undefined) throw rejection
            return reply
          })
          .then(resolve, reject)
      })
      sent.on('error', (cause) =>
        this.#explain(cause, url, sent.reusedSocket, signal).then(reject, reject),
      )
      sent.end(JSON.stringify(body))
    })
  }

  async #explain(
    cause: NodeJS.ErrnoException,
    url: URL,
    hasServed: boolean,
    signal: AbortSignal,
  ): Promise<Error> {
    const hasHungUp = !hasServed && (cause.code === 'ECONNRESET' || cause.code === 'EPIPE')
    if (hasHungUp)
      return (await diagnoseDisconnect(url, await this.#settings.tls?.(), signal)) ?? cause
    return setupErrorIn(cause.message, cause) ?? cause
  }
}

interface Reply {
  /** Present after a success. */
  readonly header?: { readonly cluster_id?: string }
  readonly token?: string
  /** Present after a failure. */
  readonly code?: number
  readonly message?: string
}

function replyIn(responseBody: string, status: number | undefined, url: URL): Reply {
  const reply = parse(responseBody)
  if (reply.header !== undefined || typeof reply.code === 'number') return reply
  const message = `${url.host} answers with HTTP status ${status}, and not as the JSON gateway of etcd`
  // A proxy reports an outage with these statuses.
  if (status === 408 || status === 429 || Number(status) >= 500) throw new Error(message)
  const setupError = status === 400 ? setupErrorIn(responseBody) : undefined
  const orEnable =
    status === 404 ? 'set enable-grpc-gateway: true in the configuration of etcd, or ' : ''
  throw setupError ?? new StoreSetupError(`${message}: ${orEnable}check the host and the port`)
}

function parse(responseBody: string): Reply {
  try {
    return Object(JSON.parse(responseBody))
  } catch {
    return {}
  }
}

function unlessFailed(reply: Reply): Reply {
  const { header, message = '' } = reply
  if (header !== undefined) return reply
  throw setupErrorIn(message) ?? new Error(message)
}
