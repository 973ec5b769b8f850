/** A program relies on no lease of its thread that the session's newest home has not recorded (C2 and T2). */
import { expect, test } from 'vitest'
import { KeepaliveSession } from '../src/failover/keepalive-session.ts'
import { MirrorReader } from '../src/ledger/mirror.ts'
import { createRoutedSession } from '../src/machine/session-machine.ts'
import { CLIENT_LIMITS } from '../src/model/limits.ts'

const secret = '0123456789abcdef0123456789abcdef'
const opened = (node) => ({ kind: 'opened', session: `${node}/1`, leaseMs: 60_000, node })
const attached = { kind: 'attached', id: 'x', saves: false, hasOthers: true }

function driven(machine, onOutput = (_) => undefined) {
  const sent = []
  const put = (input, now) => {
    machine.handle(input, now)
    for (const output of machine.drain())
      output.kind === 'send' ? sent.push(output) : onOutput(output)
  }
  const event = (connection, event, now) => put({ kind: 'event', connection, event }, now)
  const last = (kind) => sent.findLast(({ call }) => call.kind === kind)?.call
  const pong = (connection, more, now) =>
    event(connection, { kind: 'pong', call: last('ping').call, sent: 0, epoch: 1, ...more }, now)
  return { machine, put, event, last, pong }
}

function scene(grant) {
  const session = createRoutedSession({
    limits: CLIENT_LIMITS,
    first: 1,
    offer: { secret, lasts: true },
  })
  const [program, log, news] = [driven(session), new MirrorReader(), []]
  let [published, isTaken, route] = [undefined, false, 1]
  const routes = { nextRoute: () => ++route, confirm: (one) => one === route }
  program.event(1, opened('n1'), 0)
  program.event(1, attached, 0)
  program.pong(1, { authorityMs: 3_000 }, 0)
  session.failover.share(
    () => ({
      ...routes,
      claim: () => !isTaken,
      release: () => undefined,
      halt: () => undefined,
      publish: (state) => (published = state),
      readNews: () => news.splice(0),
      addLock: (...a) => log.addLock(...a),
      add: (one) => log.add(one),
      clear: () => log.clear(),
    }),
    0,
  )
  const call = {
    kind: 'request',
    call: session.nextNumber(),
    lock: 1,
    resource: { space: 't', name: 'job' },
    mode: 'EX',
    noQueue: false,
    useValue: false,
    notify: false,
  }
  program.put({ kind: 'call', call }, 0)
  program.pong(1, grant, 1)
  program.event(
    1,
    { kind: 'completion', call: call.call, lock: 1, outcome: 'granted', mode: 'EX', token: 1n },
    1,
  )
  program.put({ kind: 'tick' }, 260)
  expect(session.ledger.heldCount).toBe(1)
  const startThread = (now, reportedUntil = -Infinity) =>
    driven(
      new KeepaliveSession(
        {
          state: published,
          reportedUntil,
          lostMs: 0,
          secret,
          introduction: undefined,
          limits: CLIENT_LIMITS,
          first: 1,
          routes,
          isEmbedded: false,
          takeOver(ledger) {
            isTaken = true
            log.restore(ledger, 0)
            return Math.max(published.baseUntil, published.extendedUntil)
          },
        },
        now,
      ),
      (output) => output.kind === 'news' && news.push(output.news),
    )
  /** What a blocked program does when it looks at its lock. */
  const trustedUntil = (now) => {
    for (const one of news.splice(0)) session.handle({ kind: 'heard', news: one }, now)
    return session.trustedUntil
  }
  const failOver = (thread, authorityMs, now) => {
    thread.put({ kind: 'disconnected', connection: 1, reason: 'refused' }, now)
    thread.put({ kind: 'dialed', connection: 2 }, now)
    thread.event(2, opened('n2'), now)
    thread.event(2, attached, now)
    thread.pong(2, { authorityMs }, now)
    return now + thread.last('confirm').leaseMs
  }
  return { program, startThread, trustedUntil, failOver }
}

test('a confirm covers the last renewal of an earlier block', () => {
  const { program, startThread, trustedUntil, failOver } = scene({ authorityMs: 3_000 })
  const first = startThread(1_000)
  first.event(1, opened('n1'), 1_000)
  program.put({ kind: 'tick' }, 1_001) // One turn of the program, which then blocks again.
  first.pong(1, { authorityMs: 3_000 }, 1_002)
  first.put({ kind: 'stop' }, 1_050)
  const stated = failOver(startThread(1_800, first.machine.reportedUntil), 1_400, 1_800)
  expect(trustedUntil(1_801)).toBeGreaterThan(3_800)
  expect(trustedUntil(1_801)).toBeLessThanOrEqual(stated)
})

test("the thread's extension does not validate the unregistered offer of the program's route", () => {
  const { startThread, trustedUntil, failOver } = scene({ authorityMs: 3_000, offeredMs: 10_000 })
  const thread = startThread(1_000)
  failOver(thread, 1_500, 1_000)
  thread.pong(2, { authorityMs: 1_500, extendedMs: 8_500 }, 1_002)
  expect(trustedUntil(1_003)).toBeGreaterThan(9_000)
  expect(trustedUntil(1_003)).toBeLessThanOrEqual(1_000 + 8_500)
})
