/** The thread's end of a side connection. It passes the program's pings on, and sends none of its own. */
import type { Instant } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import type { Renewal, SessionPort } from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { ConnectError } from '../../base/errors.ts'
import { dialOnce } from '../dial.ts'
import type { SideRequest } from './thread-messages.ts'

/** Behind a load balancer, a dial may reach any node. */
const DIALS_MAX = 64
const RETRY_MS = 200

export async function serveSide(request: SideRequest): Promise<void> {
  const { address, port } = request
  // A blocked program supplies no other token.
  const dialing = { ...request.dialing, mayChange: false }
  const closing = new AbortController()
  const { signal } = closing
  const relay = new PingRelay(request)
  const onNotDialed = (error: unknown): undefined => {
    if (ConnectError.is(error) && !error.attempts.some(({ mayPass }) => mayPass)) closing.abort()
  }
  port.once('close', () => closing.abort())
  port.on('message', (at: Instant) => relay.ping(at))
  for (let dials = 0; dials < DIALS_MAX && !signal.aborted; dials += 1) {
    const dialed = await dialOnce([address], dialing, signal).catch(onNotDialed)
    const isOtherNode = dialed && !signal.aborted && (await relay.run(dialed.port, signal))
    dialed?.port.send({ kind: 'close', call: 0 })
    dialed?.port.close('the client needs this connection no more')
    if (!isOtherNode) await delay(RETRY_MS)
  }
}

class PingRelay {
  readonly #request: SideRequest
  /** When the program has asked for each unanswered ping. */
  readonly #askedAt = new Map<number, Instant>()
  #lastCall = 0
  #unsentAt: Instant | undefined
  #node: SessionPort | undefined

  constructor(request: SideRequest) {
    this.#request = request
  }

  ping(at: Instant): void {
    const { session, secret } = this.#request.target
    this.#unsentAt = at
    if (this.#node === undefined) return
    this.#unsentAt = undefined
    this.#lastCall += 1
    this.#askedAt.set(this.#lastCall, at)
    this.#node.send({ kind: 'ping', call: this.#lastCall, sent: 0, renews: { session, secret } })
  }

  /** Resolves when the connection is of no more use: with true if it leads to another node. */
  async run(node: SessionPort, signal: AbortSignal): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const onClose = (): void => resolve(false)
    const onEvent = (event: SessionEvent): void => {
      if (event.kind === 'pong') this.#onPong(event)
      else if (event.kind === 'closed') onClose()
      else if (event.kind === 'opened' && event.node !== this.#request.target.node) resolve(true)
      else if (event.kind === 'opened') this.#onOpened(node)
    }
    signal.addEventListener('abort', onClose)
    // A standby connection is in no list of sessions, and needs no quota.
    node.send({ kind: 'spare', call: 0 })
    node.receive({ onEvents: (events) => events.forEach(onEvent), onClose })
    const isOtherNode = await promise
    signal.removeEventListener('abort', onClose)
    this.#node = undefined
    return isOtherNode
  }

  #onOpened(node: SessionPort): void {
    this.#node = node
    if (this.#unsentAt !== undefined) this.ping(this.#unsentAt)
  }

  #onPong({ call, authorityMs }: Extract<SessionEvent, { readonly kind: 'pong' }>): void {
    const at = this.#askedAt.get(call)
    this.#askedAt.delete(call)
    if (at !== undefined) this.#request.port.postMessage({ at, authorityMs } satisfies Renewal)
  }
}
