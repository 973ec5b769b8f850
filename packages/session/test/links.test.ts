/** The rules Z1 to Z3 and U2 of `docs/failover.md`. Connection 1 leads to the home n1, and connection 2 to n2. */
import { expect, test } from 'vitest'
import { clientLimits, createRoutedSession } from '../src/internal.ts'
import { Scheduler } from '../src/ledger/scheduler.ts'
import { Directory } from '../src/links/directory.ts'

const ids = [1, 2]
const report = {
  kind: 'report',
  status: { node: 'n1', members: ids.map((id) => ({ id, node: `n${id}` })) },
  linkTargets: ids.map((id) => ({ id, incarnation: `i${id}`, weight: 1 })),
}
const namesAt = (node) =>
  Array.from({ length: 1_000 }, (_, at) => ({ space: 's', name: `${at}` })).filter(
    (resource) => Directory.of(report).memberFor(resource).node === node,
  )

class Play {
  now = 0
  outputs = []
  readonly #names = namesAt('n2')
  readonly session

  constructor(scheduler?: Scheduler) {
    this.session = createRoutedSession({
      limits: clientLimits({ sessionTimeoutMs: 0 }),
      first: 1,
      offer: { secret: 'secret_of_this_test', lasts: true },
      hasLinks: true,
      scheduler,
    })
  }

  put(input) {
    this.session.handle(input, this.now)
    this.outputs.push(...this.session.drain())
  }

  event(connection, event) {
    this.put({ kind: 'event', connection, event })
  }

  open(connection) {
    const node = `n${connection}`
    this.event(connection, { kind: 'opened', session: `${node}/1`, leaseMs: 10_000, node })
  }

  sent(connection, kind) {
    const own = this.outputs.filter((one) => one.connection === connection)
    return own.flatMap(({ call }) => (call?.kind === kind ? [call] : []))
  }

  /** Answers the pings so far on that connection. */
  pong(connection) {
    const authorityMs = connection === 1 ? 3_000 : 0
    for (const { call, sent } of this.sent(connection, 'ping'))
      this.event(connection, { kind: 'pong', call, sent, authorityMs, epoch: 1 })
  }

  /** Lets time pass while the home answers. */
  pass(ms) {
    for (const end = this.now + ms; this.now < end; this.pong(1)) {
      this.now += 50
      this.put({ kind: 'tick' })
    }
  }

  /** Takes a lock that n2 masters, and returns the connection of its request. */
  hold(resource = this.#names.pop()) {
    const [call, lock] = [this.session.nextNumber(), this.session.nextNumber()]
    const terms = { mode: 'EX', noQueue: false, useValue: false, notify: false, alone: true }
    const request = { kind: 'request', call, lock, resource, ...terms }
    this.session.failover.mayUseLink = call
    this.put({ kind: 'call', call: request })
    const { connection } = this.outputs.find((one) => one.call === request)
    this.event(connection, { kind: 'completion', call, lock, outcome: 'granted', mode: 'EX' })
    return connection
  }
}

/** A busy session, whose link at n2 waits for the home's record. */
function recording(scheduler?: Scheduler) {
  const play = new Play(scheduler)
  play.open(1)
  play.event(1, { kind: 'attached', id: 'id' })
  play.pong(1)
  while (play.sent(1, 'query').length === 0) play.hold()
  play.event(1, { ...report, call: play.sent(1, 'query')[0].call })
  while (!play.outputs.some(({ kind }) => kind === 'dial-link')) play.hold()
  play.put({ kind: 'link-dialed', node: 'n2', connection: 2 })
  play.event(2, { kind: 'pong', call: 0, sent: 0, authorityMs: 0, version: 9 })
  play.open(2)
  play.hold()
  play.pong(2)
  return play
}

function linked(scheduler?: Scheduler) {
  const play = recording(scheduler)
  play.pong(1)
  return play
}

test('Z1: a link gets requests only after the home has answered a ping that lists it', () => {
  const play = recording()
  expect(play.sent(2, 'link')).toMatchObject([{ route: 1, home: 'i1', host: 'i2' }])
  expect(play.sent(1, 'ping').at(-1).links).toEqual(['i2'])
  expect(play.hold()).toBe(1)
  play.pong(1)
  expect(play.hold()).toBe(2)
})

test('Z2: the loss of an unused link only erases its record', () => {
  const play = linked()
  play.put({ kind: 'disconnected', connection: 2, reason: 'cut' })
  expect(play.sent(1, 'ping').at(-1).links).toEqual([])
  play.pass(5_000)
  expect(play.sent(1, 'attach')).toEqual([])
})

test('Z2, Z3: a lost link with a lock stays recorded, and the session fails over without a dial', () => {
  const play = linked()
  play.hold()
  play.outputs = play.outputs.filter(({ kind }) => kind === 'send')
  play.put({ kind: 'disconnected', connection: 2, reason: 'cut' })
  play.pass(1_500)
  expect(play.sent(1, 'ping').filter(({ links }) => links?.length === 0)).toEqual([])
  expect(play.sent(1, 'attach')).toMatchObject([{ route: 2 }])
  expect(play.outputs.filter(({ kind }) => kind === 'dial')).toEqual([])
})

test('an open link serves the failover when the home is lost', () => {
  const play = linked()
  play.put({ kind: 'disconnected', connection: 1, reason: 'cut' })
  expect([play.sent(2, 'reopen').length, play.sent(2, 'attach').length]).toEqual([1, 1])
  expect(play.outputs.filter(({ kind }) => kind === 'dial')).toEqual([])
})

test('U2: a request does not wait for the flush of a session that has ended', () => {
  const [scheduler, resource] = [new Scheduler(), namesAt('n2')[0]]
  const ended = linked(scheduler)
  const connection = ended.hold(resource)
  const { lock } = ended.sent(connection, 'request').at(-1)
  const conversion = { call: ended.session.nextNumber(), lock, mode: 'NL' }
  const terms = { noQueue: false, queueFair: false, useValue: false }
  ended.put({ kind: 'call', call: { kind: 'convert', ...conversion, ...terms } })
  ended.event(connection, { kind: 'completion', ...conversion, outcome: 'granted' })
  ended.put({ kind: 'close' })
  expect(linked(scheduler).hold(resource)).toBe(2)
})
