import { expect, test, vi } from 'vitest'
import { clientLimits, ProgramMachine } from '../src/internal.ts'
import { Sender } from '../src/ledger/trees.ts'
import { Demand } from '../src/links/demand.ts'

const options = { limits: clientLimits(), first: 1 }
const newProgram = () => new ProgramMachine({ reconnect: true, addresses: () => 1 })
const tell = (session, event: object, now = 0) =>
  session.handle({ kind: 'event', connection: 1, event }, now)

function open(program: ProgramMachine, now: number, authorityMs = 60_000) {
  program.sessions.want()
  program.review(now)
  const session = program.onDialed(options)
  tell(session, { kind: 'opened', session: 'n1/1', node: 'n1', leaseMs: 60_000 }, now)
  tell(session, { ...session.drain().at(-1).call, kind: 'pong', authorityMs }, now)
  program.onPrepared(session)
  return session
}

/** Returns a function that grants the request. */
function ask(session) {
  const [call, lock] = [session.nextNumber(), session.nextNumber()]
  const resource = { space: 's', name: 'a' }
  const flags = { mode: 'EX', noQueue: false, useValue: false, notify: true }
  session.handle({ kind: 'call', call: { kind: 'request', call, lock, resource, ...flags } }, 0)
  return () =>
    tell(session, { kind: 'completion', call, lock, outcome: 'granted', mode: 'EX', token: 1n })
}
const hold = (session) => ask(session)()

test('sessions that end soon one after the other are opened with longer and longer pauses', () => {
  const program = newProgram()
  let now = 0
  const pauses = [1, 1, 1, 1, 5_000].map((lastedMs) => {
    const endedAt = now + lastedMs
    tell(open(program, now), { kind: 'closed', reason: 'session-expired' }, endedAt)
    program.sessions.want()
    now = program.deadline()
    return now - endedAt
  })
  expect(pauses).toEqual([0, 50, 100, 200, 0])
})

test.each([
  ['stalled', 'before its first pong', false],
  ['stalled', 'while it reopens lockspaces', true],
  ['authority-lost', 'before its first pong', false],
  ['authority-lost', 'while it reopens lockspaces', true],
])('after the end %s %s, a program dials again, and fails no call', (reason, _, hasPong) => {
  const program = newProgram()
  program.sessions.want()
  program.review(0)
  const session = program.onDialed(options)
  tell(session, { kind: 'opened', session: 'n1/1', node: 'n1', leaseMs: 6_000 })
  if (hasPong) tell(session, { ...session.drain().at(-1).call, kind: 'pong', authorityMs: 3_000 })
  program.outputs.length = 0
  if (reason === 'stalled') session.handle({ kind: 'tick' }, 14_000)
  else tell(session, { kind: 'closed', reason })
  program.review(15_000)
  expect(session.ended.reason).toBe(reason)
  expect(program.outputs.filter(({ kind }) => kind !== 'reviewed')).toEqual([{ kind: 'dial' }])
})

test('queries go to the next session that cannot grant, when the first one has ended', () => {
  const program = newProgram()
  tell(open(program, 0, 0), { kind: 'closed', reason: 'authority-lost' })
  expect(program.sessions.isObserverOffered).toBe(false)
  const second = open(program, program.deadline(), 0)
  expect([program.sessions.observer === second, program.sessions.isObserverOffered]).toEqual([
    true,
    true,
  ])
})

test.each([
  ['keeps a lock that it has got during its failover', true],
  ['keeps a request that waits for its failover', false],
])('when another node answers, a session from a drained node %s', (_, isGranted) => {
  const program = newProgram()
  program.sessions.want()
  const observer = program.onDialed(options)
  tell(observer, { kind: 'opened', session: 'n2/1', node: 'n2', leaseMs: 60_000 })
  const ping = observer.drain().at(-1).call
  tell(observer, { kind: 'attached', id: 'a' })
  tell(observer, { kind: 'leaving', forMs: 60_000 })
  tell(observer, { ...ping, kind: 'pong', authorityMs: 60_000 })
  expect(program.sessions.observer === observer).toBe(true)
  const grant = ask(observer)
  tell(observer, { kind: 'failing-over' })
  if (isGranted) grant()
  const other = open(program, 0)
  if (!isGranted)
    tell(observer, { kind: 'failed-over', session: 'n1/2', node: 'n1', leaseMs: 60_000 })
  program.onPrepared(observer)
  expect([observer.ended, other.ended]).toEqual([undefined, { reason: 'asked' }])
  expect(program.sessions.session === observer).toBe(true)
})

test('a request at a node that never grants holds up the search for 3 s', () => {
  const program = newProgram()
  const observer = open(program, 0, 0)
  ask(observer)
  let now = 1_000
  while (now < 10_000 && open(program, now) !== program.current) now = program.deadline()
  expect([now, observer.ended]).toEqual([4_000, { reason: 'asked' }])
})

test.each([
  ['lock', hold],
  ['request', ask],
])('a session keeps its %s when its node begins to leave while it reopens lockspaces', (_, use) => {
  const program = newProgram()
  program.sessions.want()
  const session = program.onDialed(options)
  tell(session, { kind: 'opened', session: 'n2/1', node: 'n2', leaseMs: 60_000 })
  tell(session, { ...session.drain().at(-1).call, kind: 'pong', authorityMs: 60_000 })
  use(session)
  tell(session, { kind: 'leaving', forMs: 60_000 })
  program.onPrepared(session)
  program.review(0)
  expect(program.sessions.session === session).toBe(true)
  expect([session.ended, session.ledger.locks.size]).toEqual([undefined, 1])
})

test('very many lists may wait for one call of another session', () => {
  const program = newProgram()
  const [session, resource] = [open(program, 0), { space: 's', name: 'a' }]
  const flags = { mode: 'EX', noQueue: false, useValue: false, notify: true }
  session.handle(
    { kind: 'call', call: { kind: 'request', call: 9, lock: 8, resource, ...flags } },
    0,
  )
  program.scheduler.share(session.failover.sender, session.ledger.calls.each())
  let passed = 0
  for (let at = 0; at < 50_000; at += 1)
    program.scheduler.barrier(resource, undefined, () => passed++)
  expect(passed).toBe(0)
  tell(session, { kind: 'queued', call: 9 })
  expect(passed).toBe(50_000)
})

test.each([
  [1, [false, false, true, true]],
  [11_000, [false, false, false, false]],
])(
  'with waits of a minute and pauses of %i ms, requests count as busy: %j',
  (pauseMs, expected) => {
    const demand = new Demand()
    const found = expected.map((_, round) => {
      const now = round * (60_000 + pauseMs)
      const isBusy = demand.onRequest('a', now)
      demand.onWaited('a', now + 60_000)
      return isBusy
    })
    expect(found).toEqual(expected)
  },
)

test('the end of the last session passes its barriers, and lifts the backpressure of its trees', () => {
  const program = newProgram()
  const [session, resource] = [open(program, 0), { space: 's', name: 'a' }]
  const request = { kind: 'request', mode: 'EX', noQueue: false, useValue: false, notify: true }
  program.scheduler.share(session.failover.sender, [])
  // An unsettled request on a link holds up the others for its name.
  const link = new Sender({ isOpen: true, send: (open) => session.ledger.markSent(open) })
  program.scheduler.share(link, [])
  const first = session.ledger.add({
    kind: 'call',
    call: { ...request, call: 9, lock: 9, resource },
  })
  program.scheduler.put(link, Object.assign(first, { sender: link }), 0)
  for (let call = 10; call < 10 + 2_048; call += 1)
    session.handle({ kind: 'call', call: { ...request, call, lock: call, resource } }, 0)
  const onPassed = vi.fn()
  program.scheduler.barrier(resource, undefined, onPassed)
  program.scheduler.lanes.add('child', 'bound')
  expect(program.scheduler.admit(true)).toBeUndefined()
  program.close()
  program.review(0)
  expect.soft(onPassed).toHaveBeenCalled()
  expect(program.scheduler.admit(true)).toBe('child')
})

test('requests keep their order when a second session is lost while they are repeated', () => {
  const { lanes } = newProgram().scheduler
  const noted = [1, 2, 3, 4].map((request) => lanes.add(request, 'repeated'))
  const begun = [lanes.take(true, true), lanes.take(true, true)]
  lanes.remove(noted[2])
  for (const request of begun) lanes.add(request, 'repeated')
  expect(noted.map(() => lanes.take(true, true))).toEqual([1, 2, 4, undefined])
})
