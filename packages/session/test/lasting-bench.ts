/** A lasting session whose nodes and program the test plays. Connection 1 leads to `n1`, and so on. */
import { CLIENT_LIMITS } from '../src/index.ts'
import { createLastingSession } from './failover-driver.ts'

export const AUTHORITY_MS = 3_000

export class LastingBench {
  now = 0
  /** All outputs since the last `take`. */
  outputs = []
  #pings = new Map()
  #numbers = 0

  constructor({ canFailOver = true, saves = false, hasOthers = false, isEmbedded = false } = {}) {
    this.facts = { saves, hasOthers }
    this.machine = createLastingSession({
      secret: 'secret_of_this_test',
      limits: { ...CLIENT_LIMITS, sessionTimeoutMs: 0 },
      first: 1,
      isEmbedded,
    })
    this.call({ kind: 'introduce', name: 'test' })
    this.#open(1)
    if (canFailOver) this.event(1, { kind: 'attached', id: 'id', ...this.facts })
    this.ping()
    this.pong(1)
    this.take()
  }

  put(input) {
    this.machine.handle(input, this.now)
    for (const output of this.machine.drain()) {
      if (output.call?.kind === 'ping') this.#pings.set(output.connection, output.call)
      this.outputs.push(output)
    }
  }

  /** Lets time pass, with a tick at each deadline. */
  pass(ms) {
    const end = this.now + ms
    while ((this.machine.deadline() ?? Number.POSITIVE_INFINITY) <= end) {
      this.now = Math.max(this.now, this.machine.deadline())
      this.put({ kind: 'tick' })
    }
    this.now = end
  }

  /** The outputs since the last call, in words. Pings and promises are left out. */
  take() {
    return this.outputs.splice(0).flatMap(({ kind, call, event, news, connection }) => {
      if (call?.kind === 'ping' || event?.kind === 'pong') return []
      if (news !== undefined) return news.isNewRoute ? ['new promise'] : []
      if (event !== undefined) return [`tell ${event.outcome ?? event.kind}`]
      return [connection === undefined ? kind : `${connection} ${call?.kind ?? kind}`]
    })
  }

  sent(kind) {
    return this.outputs.flatMap(({ call }) => (call?.kind === kind ? [call] : []))
  }

  call(terms) {
    this.#numbers += 1
    const call = { call: this.#numbers, ...terms }
    this.put({ kind: 'call', call })
    return call
  }

  request(terms = {}) {
    const lock = this.#numbers + 1
    const resource = { space: 's', name: `name ${lock}` }
    return this.call({ kind: 'request', lock, resource, mode: 'EX', notify: true, ...terms })
  }

  complete({ call, lock, mode }, ending = {}, connection = 1) {
    this.event(connection, { kind: 'completion', call, lock, outcome: 'granted', mode, ...ending })
  }

  /** Gets a lock, and returns its number. */
  hold(terms = {}, ending = {}) {
    const request = this.request(terms)
    this.complete(request, ending)
    this.take()
    return request.lock
  }

  event(connection, event) {
    this.put({ kind: 'event', connection, event })
  }

  ping() {
    this.call({ kind: 'ping', sent: this.now })
  }

  /** Answers the last ping on that connection. */
  pong(connection, authorityMs = AUTHORITY_MS, more = {}) {
    const pong = { kind: 'pong', authorityMs, epoch: 1, ...more }
    this.event(connection, { ...this.#pings.get(connection), ...pong })
  }

  cut(connection) {
    this.put({ kind: 'disconnected', connection, reason: 'cut' })
  }

  #open(connection, node = `n${connection}`) {
    this.event(connection, { kind: 'opened', session: `${node}/1`, leaseMs: 10_000, node })
  }

  dialed(connection, node) {
    this.put({ kind: 'dialed', connection })
    this.#open(connection, node)
  }

  /** Answers an `attach`. */
  promise(connection, authorityMs, more) {
    this.event(connection, { kind: 'attached', id: 'id', ...this.facts })
    this.pong(connection, authorityMs, more)
  }

  /** Answers a dial and its `attach`. The replay follows. */
  replayAt(connection) {
    this.dialed(connection)
    this.promise(connection)
  }
}
