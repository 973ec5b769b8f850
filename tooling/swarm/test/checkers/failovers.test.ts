import type { SessionCall, SessionEvent } from '@holdfast/session'
import { describe, expect, test } from 'vitest'
import type { MasteredFact, Process } from '../../src/base/facts.ts'
import type { Checker } from '../../src/checkers/checker.ts'
import { FailoverChecker } from '../../src/checkers/failovers.ts'
import { createFirstOutcome } from '../../src/checkers/first-outcome.ts'
import { createKeptPlaces } from '../../src/checkers/kept-places.ts'
import { createLinkSteps } from '../../src/checkers/link-steps.ts'
import { createRouteSteps } from '../../src/checkers/route-steps.ts'
import { createTrustedLocks } from '../../src/checkers/trusted-locks.ts'
import { belief, grant, installed, power, process } from './made-up.ts'

const [n1, n2, n3] = [process('n1'), process('n2'), process('n3')]
const secret = 'the_secret_of_c1'
const ticket = { kind: 'ticket', call: 0, ticket: `v2-lasting-${secret}`, outliveMs: 0 } as const
const attach = { kind: 'attach', call: 0, secret, route: 2, locks: 1, outliveMs: 0 } as const
const confirm = { kind: 'confirm', call: 0, entries: 1 } as const
const pong = { kind: 'pong', call: 1, sent: 0, authorityMs: 0 } as const
const request = {
  ...({ kind: 'request', call: 1, lock: 1, resource: { space: 'a', name: 'r' } } as const),
  ...({ mode: 'EX', noQueue: false, useValue: false, notify: false } as const),
}

/** Session 1 at n1 is the first route, and session 2 at n2 the second. Session 3 at n3 is a link of the first. */
function routesOf(checker: Checker) {
  const at = (process: Process, session: number) => ({
    calls: (call: SessionCall) => checker.onCall?.({ at: 1, process, session, call }),
    hears: (event: SessionEvent) => checker.onEvent?.({ at: 2, process, session, event }),
  })
  const [first, second, link] = [at(n1, 1), at(n2, 2), at(n3, 3)]
  first.calls(ticket)
  second.calls(attach)
  const nodes = { home: n1.incarnation, host: n3.incarnation }
  link.calls({ kind: 'link', call: 0, secret, route: 1, ...nodes })
  return { first, second, link }
}

describe('trusted-locks', () => {
  function inFailover() {
    const checker = createTrustedLocks()
    const held = belief('c1', { trust: { until: 500 } })
    const { second } = routesOf(checker)
    checker.onGrant?.(grant(held, 'EX'))
    for (const session of [1, 2]) checker.onRoute?.({ trust: held.trust, session })
    second.calls(confirm)
    const settle = (copies: Partial<MasteredFact>[], holding: number[] = []) => {
      const usual = { session: 1, lock: held.lock, mode: 'EX' } as const
      const mastered = copies.map((copy) => ({ ...usual, ...copy }))
      checker.onSettled?.({ at: 200, mastered, holding: new Set(holding) })
    }
    const forget = (at: number) => checker.onForgotten?.({ at, process: n1, session: 1 })
    return { second, settle, forget }
  }

  test('a route may go only when the trust has ended, or the next route serves', () => {
    const { second, forget } = inFailover()
    expect(() => forget(499)).toThrow(/has freed session 1/)
    forget(500)
    second.hears({ kind: 'resumed' })
    forget(499)
  })

  test.each([
    [[], /no master has it/],
    [[{}, { session: 2 }], /2 times/],
    [[{ mode: 'PR' }], /has granted PR/],
  ])('the copies %j do not fit a trusted lock', (copies, words) => {
    expect(() => inFailover().settle(copies)).toThrow(words)
  })

  test('the last route has no records when the replay takes effect, and no copies after it', () => {
    const { second, settle } = inFailover()
    settle([{}], [1])
    second.hears({ kind: 'replay' })
    settle([{}], [1])
    second.hears({ kind: 'queued', call: 1, lock: 1 })
    expect(() => settle([{}], [1])).toThrow(/has records/)
    second.hears({ kind: 'resumed' })
    expect(() => settle([{}])).toThrow(/next route serves/)
    settle([{ session: 2 }], [2])
  })
})

describe('route-steps', () => {
  function acting(members: Process[]) {
    const checker = createRouteSteps()
    checker.onPower?.(power(n1, 1, { at: 0, until: 100, members }))
    checker.onPower?.(power(n2, 1, { at: 0, until: 100, members: [n1, n2, n3] }))
    checker.onPower?.(power(n3, 1, { at: 0, until: 100, members: [n1, n2, n3], takesOver: false }))
    return routesOf(checker)
  }

  test('no node takes a session while another one acts without it', () => {
    const attached = { kind: 'attached', id: 'c1', saves: false, hasOthers: true } as const
    acting([n1, n2]).second.hears(attached)
    expect(() => acting([n1]).second.hears(attached)).toThrow(/n1 acts without it/)
  })

  test('nor does it take a link', () => {
    acting([n1, n2, n3]).link.hears(pong)
    expect(() => acting([n1, n2]).link.hears(pong)).toThrow(/n1 acts without it/)
  })

  test('a route is continued only after the next one is confirmed', () => {
    const { first, second } = acting([n1, n2])
    const end = () => first.hears({ kind: 'closed', reason: 'continued' })
    expect(end).toThrow(/has not failed over/)
    second.calls(confirm)
    end()
  })

  test.each([
    ['first', /n1 has revoked/],
    ['link', /n3 has revoked/],
  ] as const)('a session that is revoked at its %s connection is served nowhere', (part, words) => {
    const routes = acting([n1, n2])
    routes[part].hears({ kind: 'closed', reason: 'revoked' })
    routes.second.calls(confirm)
    expect(() => routes.second.hears({ kind: 'resumed' })).toThrow(words)
  })
})

describe('link-steps', () => {
  function withLock() {
    const checker = createLinkSteps()
    const routes = routesOf(checker)
    routes.first.calls({ kind: 'ping', call: 1, sent: 0, links: [n3.incarnation] })
    routes.link.calls(request)
    routes.link.hears({ kind: 'completion', call: 1, lock: 1, outcome: 'granted' })
    const free = () => checker.onForgotten?.({ at: 3, process: n3, session: 3 })
    const end = () => {
      routes.link.hears({ kind: 'closed', reason: 'continued' })
      checker.onPower?.(power(n3, 1, { at: 2, until: 100 }))
    }
    return { ...routes, checker, free, end }
  }
  type Scene = ReturnType<typeof withLock>

  test('a link has no request before its record, and no lease', () => {
    const { link } = routesOf(createLinkSteps())
    expect(() => link.calls(request)).toThrow(/before its record/)
    expect(() => link.hears({ ...pong, authorityMs: 1 })).toThrow(/lease of its own/)
  })

  test('a link neither ends nor is freed while its home serves, unless its client closes it', () => {
    expect(withLock().end).toThrow(/rest of its route serves/)
    const { link, free } = withLock()
    link.calls({ kind: 'close', call: 0 })
    expect(free).toThrow(/home still serves/)
    link.calls({ kind: 'close', call: 9 })
    free()
  })

  test.each([
    ['has ended', ({ first }: Scene) => first.hears({ kind: 'closed', reason: 'session-expired' })],
    ['is replaced', ({ second }: Scene) => second.calls(confirm)],
    ['is no member', ({ checker }: Scene) => checker.onInstalled?.(installed(n3, 2, [n2, n3]))],
  ])('it may do both when its home %s', (_, happen) => {
    const scene = withLock()
    happen(scene)
    expect(scene.end).not.toThrow()
    expect(scene.free).not.toThrow()
  })
})

test('kept-places: a request of a link keeps its place at the next home, unless it was cancelled on that link', () => {
  const { link, second } = routesOf(createKeptPlaces())
  const names = { call: 1, lock: 1 }
  link.calls(request)
  const places = [{ ...names, place: 7, waitedMs: 0 }]
  second.calls({ kind: 'reclaim', call: 0, entries: [], places })
  const requeue = () => second.hears({ kind: 'queued', ...names, place: 8 })
  expect(requeue).toThrow(/lost its place/)
  link.calls({ kind: 'cancel', call: 2, lock: 1 })
  requeue()
})

test('first-outcome: no node refuses an unlock that a link has carried out', () => {
  const { link, second } = routesOf(createFirstOutcome())
  const end = { kind: 'completion', call: 2, lock: 1 } as const
  for (const route of [link, second]) route.calls({ kind: 'unlock', call: 2, lock: 1 })
  link.hears({ ...end, outcome: 'unlocked' })
  expect(() => second.hears({ ...end, outcome: 'refused' })).toThrow(/has had its effect/)
})

test('kept-places: a request has the place that its client names, unless it may have ended', () => {
  const checker = createKeptPlaces()
  const { second } = routesOf(checker)
  const terms = { mode: 'EX', noQueue: false, useValue: false, notify: false } as const
  const names = { call: 1, lock: 1 }
  second.calls({ kind: 'request', ...names, resource: { space: 'a', name: 'r' }, ...terms })
  const places = [{ ...names, place: 7, waitedMs: 0 }]
  second.calls({ kind: 'reclaim', call: 0, entries: [], places })
  const queue = (place: number) => second.hears({ kind: 'queued', ...names, place })
  queue(7)
  expect(() => queue(8)).toThrow(/lost its place/)
  checker.onDenial?.({ at: 3, words: 'a deadlock' })
  queue(8)
})

test('failovers: only the lease of the confirmed route counts, and it must follow without a gap', () => {
  const failovers = new FailoverChecker('c1')
  failovers.onEvent(1, { kind: 'pong', call: 1, sent: 0, authorityMs: 1_000 }, 5)
  failovers.onEvent(2, { kind: 'pong', call: 1, sent: 100, authorityMs: 500 }, 105)
  failovers.assertWithinLease(900)
  expect(() => failovers.onConfirm(2, confirm, 1_001)).toThrow(/after a gap/)
  failovers.onConfirm(2, confirm, 105)
  expect(() => failovers.assertWithinLease(900)).toThrow(/for longer/)
  failovers.assertNotShortened(900, 900)
  expect(() => failovers.assertNotShortened(900, 600)).toThrow(/lost 300 ms/)
})

test('first-outcome: no node refuses a conversion that an earlier route has granted', () => {
  const { first, second } = routesOf(createFirstOutcome())
  const terms = { mode: 'NL', noQueue: false, queueFair: false, useValue: false } as const
  const end = (call: number, outcome: 'granted' | 'refused') =>
    ({ kind: 'completion', call, lock: 1, outcome }) as const
  for (const route of [first, second])
    for (const call of [2, 3]) route.calls({ kind: 'convert', call, lock: 1, ...terms })
  first.hears(end(2, 'granted'))
  second.hears(end(3, 'refused'))
  expect(() => second.hears(end(2, 'refused'))).toThrow(/has had its effect/)
  const detail = 'calls on a/r overlapped in a failover'
  expect(() => second.hears({ kind: 'closed', reason: 'refused', detail })).toThrow(detail)
})

test.each([
  ['after a refusal for its quota', 'quota', true],
  ['after another refusal', 'leaving', false],
])('first-outcome: a node does not find the lock of a repeated unlock %s', (_, code, passes) => {
  const { first, second } = routesOf(createFirstOutcome())
  const end = { kind: 'completion', lock: 1, outcome: 'refused' }
  for (const route of [first, second]) route.calls({ kind: 'unlock', call: 2, lock: 1 })
  first.hears({ ...end, call: 2, outcome: 'unlocked' })
  second.hears({ ...end, call: 1, code })
  const refusal = expect(() => second.hears({ ...end, call: 2, reason: 'there is no lock 1' }))
  if (passes) refusal.not.toThrow()
  else refusal.toThrow(/has had its effect/)
})
