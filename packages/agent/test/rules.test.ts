import { createRandom } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import { readLine } from '../src/lines/read-line.ts'
import { AgentMachine } from '../src/rules/agent-machine.ts'
import { SpaceCounts } from '../src/rules/space-counts.ts'

/** A machine whose program has said hello, and has a session that is trusted until 3,000. */
function served(hello = {}, counts = new SpaceCounts(), mayBlockMsMax = Infinity) {
  const machine = new AgentMachine(counts, 0, mayBlockMsMax)
  let now = 0
  const put = (input, at = now) => {
    now = at
    machine.handle(input, now)
    return machine.drain().map((output) => output.line ?? output)
  }
  const say = (line, at = now) => put({ kind: 'line', line: readLine(JSON.stringify(line)) }, at)
  const trust = (until) => put({ kind: 'trust', until })
  const send = (kind, port = 'a') => put({ kind: 'send', port, call: { kind } })
  const ask = (lock, more = {}) =>
    say({ kind: 'request', call: lock, lock, name: 'x', ...more })[0].open
  const grant = (open) => put({ kind: 'completed', open, result: { outcome: 'granted' } })
  say({ kind: 'hello', version: 1, ...hello })
  put({ kind: 'connected' })
  put({ kind: 'session-ready' })
  trust(3_000)
  say({ kind: 'ping', sent: 70 })
  return { machine, put, say, trust, send, ask, grant }
}

function holding(hello = {}) {
  const agent = served(hello)
  const open = agent.ask(1)
  agent.grant(open)
  return { ...agent, lock: open.lock }
}

const kinds = (outputs) => outputs.map(({ kind, call }) => (kind === 'send' ? call.kind : kind))
const revoked = { reason: 'revoked' }

test('a pong has what remains of the trust, less the drift of two clocks', () => {
  const { say } = served()
  expect(say({ kind: 'ping', sent: 9 }, 1_990)).toEqual([{ kind: 'pong', sent: 9, trustMs: 990 }])
  expect(say({ kind: 'ping', sent: 10 }, 3_001)).toEqual([{ kind: 'pong', sent: 10, trustMs: 0 }])
})

test('give-up waits for the answer to the recall, and only pings pass it', () => {
  const { put, say, send, lock } = holding()
  expect(put({ kind: 'lost', lock, why: revoked })).toEqual([{ kind: 'lost', lock: 1, ...revoked }])
  expect(send('give-up')).toEqual([{ kind: 'recall', recall: 1 }])
  expect(kinds([...send('unlock'), ...send('ping')])).toEqual(['ping'])
  expect(say({ kind: 'heard', recall: 7 })).toEqual([])
  expect(kinds(say({ kind: 'heard', recall: 1 }))).toEqual(['give-up', 'unlock'])
})

test('without an answer, give-up goes at the deadline that the program had then', () => {
  const { machine, put, say, send, trust, lock } = holding()
  put({ kind: 'lost', lock, why: revoked })
  send('give-up')
  trust(5_000)
  say({ kind: 'ping', sent: 2_000 }, 2_000)
  expect([machine.deadline(), put({ kind: 'tick' }, 2_999)]).toEqual([3_000, []])
  expect(kinds(put({ kind: 'tick' }, 3_000))).toEqual(['give-up'])
})

/** Two scoped locks, of which the first is revoked. The program has heard, and its work runs on. */
function working() {
  const agent = served()
  const [lock, other] = [1, 2].map((own) => {
    const open = agent.ask(own, { scoped: true })
    agent.grant(open)
    return Object.assign(open.lock, { number: 10 + own })
  })
  const giveUp = (...locks) =>
    agent.put({ kind: 'send', port: 'a', call: { kind: 'give-up', locks } })
  agent.put({ kind: 'lost', lock, why: revoked })
  expect(kinds([...giveUp(11), ...agent.say({ kind: 'heard', recall: 1 })])).toEqual(['recall'])
  return { ...agent, other, giveUp }
}

test.for([
  ['its unlock', ({ say }) => say({ kind: 'unlock', call: 3, lock: 1 })],
  ['the death of its program', ({ put }) => put({ kind: 'program-gone' })],
  ['one lease', ({ put }) => put({ kind: 'tick' }, 10_000)],
])('a revoked scoped lock is free after %s, and holds up no other call', ([, end]) => {
  const agent = working()
  agent.say({ kind: 'unlock', call: 4, lock: 2 })
  agent.put({ kind: 'unlocked', lock: agent.other })
  expect(kinds(agent.send('request'))).toEqual(['request'])
  // An operator may repeat the revocation.
  expect([...agent.giveUp(11), ...agent.put({ kind: 'tick' }, 9_999)]).toEqual([])
  expect(agent.machine.deadline()).toBe(10_000)
  expect(kinds(end(agent)).filter((kind) => kind === 'give-up')).toHaveLength(2)
})

test('a revocation that crosses the unlock of a scoped lock waits for no work', () => {
  const { put, say, other, giveUp } = working()
  say({ kind: 'unlock', call: 3, lock: 2 })
  put({ kind: 'lost', lock: other, why: revoked })
  giveUp(12)
  expect(say({ kind: 'heard', recall: 2 })).toMatchObject([{ call: { locks: [12] } }])
})

test.for(['confirm', 'close'])('a %s waits for the work under a revoked lock', (kind) => {
  const { say, send } = working()
  expect(send(kind)).toEqual([])
  expect(kinds(say({ kind: 'unlock', call: 3, lock: 1 }))).toContain(kind)
})

test('the answer to a recall frees no lock that was lost after it', () => {
  const { put, say, send, ask, grant, lock } = holding()
  const second = ask(2)
  grant(second)
  put({ kind: 'lost', lock, why: revoked })
  send('give-up')
  expect(kinds(put({ kind: 'lost', lock: second.lock, why: revoked }))).toEqual(['lost', 'recall'])
  send('give-up')
  expect(say({ kind: 'heard', recall: 1 })).toEqual([])
  expect(kinds(say({ kind: 'heard', recall: 2 }))).toEqual(['give-up', 'give-up'])
})

test('a move waits while the program may trust a revoked lock, which the next node would free', () => {
  const { put, say, send, trust, lock } = holding()
  put({ kind: 'lost', lock, why: revoked })
  send('give-up')
  trust(4_000)
  expect(send('confirm', 'b')).toEqual([])
  expect(kinds(say({ kind: 'heard', recall: 1 }))).toEqual(['give-up', 'confirm'])
})

test.for([
  ['the program has heard', ({ say }) => say({ kind: 'heard', recall: 1 })],
  ['that promise has grown', ({ trust, put }) => [...trust(3_000), ...put({ kind: 'tick' })]],
])('a move to a shorter lease waits until %s', ([, event]) => {
  const agent = holding()
  agent.trust(2_020)
  expect(agent.send('confirm', 'b')).toEqual([
    { kind: 'pong', sent: 70, trustMs: 1_980 },
    { kind: 'recall', recall: 1 },
  ])
  expect(kinds(event(agent))).toEqual(['confirm'])
})

test('a recipe frees the rest of a lost lock only when the program has heard', () => {
  const { put, say, ask, grant } = served()
  const open = ask(1, { kind: 'slot', slots: 2, weight: 2 })
  grant(open)
  expect(kinds(put({ kind: 'lost', lock: open.lock, why: revoked }))).toEqual(['lost', 'recall'])
  expect(kinds(say({ kind: 'heard', recall: 1 }))).toEqual(['release'])
})

test('a program that blocks beyond its deadline delays no failover or revocation', () => {
  const { put, say, send, trust, ask, grant, lock } = holding({ mayBlockMs: 30_000 })
  grant(ask(2))
  trust(12_020)
  expect(kinds([...put({ kind: 'tick' }, 10_000), ...send('confirm', 'b')])).toEqual(['confirm'])
  put({ kind: 'lost', lock, why: revoked })
  expect(kinds(send('give-up', 'b'))).toEqual(['give-up'])
  expect(say({ kind: 'ping', sent: 9 })).toEqual([{ kind: 'pong', sent: 9, trustMs: 1_980 }])
})

test('a move to a longer lease does not wait', () => {
  const { trust, send } = holding()
  trust(3_500)
  expect(kinds(send('confirm', 'b'))).toEqual(['confirm'])
})

test.for([
  ['its deadline', { kind: 'tick' }, 3_000],
  ['the end of its connection', { kind: 'program-gone' }, 5],
])('after the end of a session, close waits for the program: %s', ([, input, at]) => {
  const { put, send, trust } = holding()
  trust(Number.NEGATIVE_INFINITY)
  expect(kinds(put({ kind: 'session-ended', why: revoked }))).toEqual(['closed', 'close-session'])
  expect([...send('close'), ...put({ kind: 'tick' }, at - 1)]).toEqual([])
  expect(kinds(put(input, at))).toEqual(['close', 'finished'])
})

test('a silent holder loses its session after mayBlockMs, and a silent waiter stays', () => {
  const { machine, put, trust } = holding({ mayBlockMs: 5_000 })
  trust(10_000)
  expect([put({ kind: 'tick' }, 7_999), machine.deadline()]).toEqual([[], 8_000])
  expect(kinds(put({ kind: 'tick' }, 8_000))).toEqual(['closed', 'close-session', 'finished'])
  const waiter = served()
  waiter.ask(1)
  expect(waiter.machine.deadline()).toBeUndefined()
})

test('a request goes on in a new session, and its grant does not rest on the old deadline', () => {
  const { put, trust, ask, grant } = served()
  const open = ask(1)
  const ended = { kind: 'session-ended', why: { reason: 'authority-lost' } }
  expect(kinds(put(ended))).toEqual(['find-session'])
  trust(1_010)
  expect(put({ kind: 'session-ready' })).toEqual([{ kind: 'call', open }])
  expect(grant(open)).toMatchObject([{ kind: 'pong', trustMs: 990 }, { outcome: 'granted' }])
})

test.for([
  ['is persistent', { persistent: true }, 'authority-lost'],
  ['an operator has ended', {}, 'revoked'],
])('no new session repeats a request that %s', ([, flags, reason]) => {
  const { put, ask } = served()
  ask(1, flags)
  expect(put({ kind: 'session-ended', why: { reason } })[0]).toEqual({ kind: 'closed', reason })
})

test('without a session the agent withdraws a request by itself', () => {
  const { put, say, ask } = served()
  ask(1)
  say({ kind: 'unlock', call: 2, lock: 1 })
  const ends = put({ kind: 'session-ended', why: { reason: 'connection-lost' } })
  expect(ends.filter(({ outcome }) => outcome === 'unlocked').map(({ call }) => call)).toEqual([
    1, 2,
  ])
  say({ kind: 'request', call: 3, lock: 1, name: 'x' })
  expect(say({ kind: 'cancel', call: 4, lock: 1 }).map(({ outcome }) => outcome)).toEqual([
    'cancelled',
    'cancelled',
  ])
  expect(put({ kind: 'session-ready' })).toEqual([])
})

test('a conversion waits behind a request that no session has yet', () => {
  const { put, say } = served()
  put({ kind: 'session-ended', why: { reason: 'connection-lost' } })
  for (const lock of [1, 2]) {
    say({ kind: 'request', call: 10 * lock, lock, name: 'x', mode: 'NL' })
    expect(say({ kind: 'convert', call: 10 * lock + 1, lock, mode: 'EX' })).toEqual([])
  }
  expect(say({ kind: 'unlock', call: 22, lock: 2 }).map(({ call }) => call)).toEqual([20, 21, 22])
  expect(put({ kind: 'session-ready' }).map(({ open }) => open.line.call)).toEqual([10, 11])
})

test('a request that a leaving node refuses goes to the next one', () => {
  const { put, ask } = served()
  const open = ask(1)
  const result = { outcome: 'refused', code: 'leaving' }
  expect(kinds(put({ kind: 'completed', open, result }))).toEqual(['find-session'])
  expect(put({ kind: 'session-ready' })).toEqual([{ kind: 'call', open }])
})

test('a program with too many open calls can still unlock', { tags: 'slow' }, () => {
  const { say, ask } = served()
  for (let lock = 1; lock <= 100_000; lock += 1) ask(lock)
  expect(say({ kind: 'request', call: 0, lock: 0, name: 'x' })).toMatchObject([{ code: 'quota' }])
  expect(kinds(say({ kind: 'unlock', call: 0, lock: 1 }))).toEqual(['call'])
})

test('the programs of an agent share the counts of lockspaces', () => {
  const counts = new SpaceCounts()
  const programs = [served({}, counts), served({}, counts)]
  const before = ['first', 'first', 'up', 'down', 'down', 'down', undefined].map(
    (change, at) => programs[at % 2].say({ kind: 'count', call: 1, change })[0].count,
  )
  expect(before).toEqual([0, 1, 1, 2, 1, 0, 0])
  served({ token: 'of another team' }, counts).say({ kind: 'count', call: 1, change: 'up' })
  expect(programs[0].say({ kind: 'count', call: 1 })).toMatchObject([{ count: 0 }])
})

test.for([
  [0, 2_000, 3_000, 3_000],
  [2_000, 2_000, 5_000, 5_000],
  [30_000, 2_000, 9_000, 33_000],
  [1_000, 8_000, 8_000, 9_000],
])('with mayBlockMs %i and a base lease of %i, an extended sublease lasts %i', (row) => {
  const [mayBlockMs, baseUntil, deadline, silentAt] = row
  const { machine, put, say } = holding({ mayBlockMs })
  put({ kind: 'trust', until: 9_000, baseUntil })
  expect(say({ kind: 'ping', sent: 1 })[0].trustMs).toBe(Math.floor((deadline * 0.99) / 1.01))
  expect(machine.deadline()).toBe(silentAt)
})

test('a short sublease is renewed until the extension ends', () => {
  const { put, say } = holding()
  put({ kind: 'trust', until: 9_010, baseUntil: 2_000 })
  const pongs = [2_000, 4_000, 6_000, 8_000].flatMap((at) => say({ kind: 'ping', sent: at }, at))
  expect(pongs.map(({ trustMs }) => trustMs)).toEqual([2_940, 2_940, 2_940, 990])
})

test('the first grant comes with the extension', () => {
  const { put, ask, grant } = served({ mayBlockMs: 30_000 })
  put({ kind: 'trust', until: 5_050, baseUntil: 3_000 })
  expect(grant(ask(1))).toMatchObject([{ trustMs: 4_950 }, { outcome: 'granted' }])
})

const WATCH = { kind: 'watch', pid: 7, pidNamespace: 1, startTime: 5 }
const SAMPLES = {
  running: (progress) => ({ startTime: 5, isStopped: false, progress }),
  frozen: (progress) => ({ startTime: 5, isStopped: false, progress }),
  traced: (progress) => ({ startTime: 5, isStopped: true, progress }),
  replaced: (progress) => ({ startTime: 6, isStopped: false, progress }),
  unseen: () => undefined,
}

/** When the agent gives up on a silent holder whose process has one of these states in each second. */
function endOfSilence(states, capMs) {
  const { machine, put, say, ask, grant } = served({ mayBlockMs: 5_000 }, undefined, capMs)
  say(WATCH)
  grant(ask(1))
  let progress = 0
  for (const state of states) {
    const at = machine.deadline()
    const outputs = kinds(put({ kind: 'tick' }, at))
    if (outputs.includes('closed')) return at
    if (state !== 'frozen') progress += 1
    // No sample gives the program a new deadline.
    const answer = put({ kind: 'sampled', sample: SAMPLES[state](progress) })
    expect([...outputs, ...answer]).toEqual(['sample'])
  }
}

test('a watched holder loses its session 3 s plus mayBlockMs after it has last run', () => {
  for (let seed = 1; seed <= 200; seed += 1) {
    const random = createRandom(seed)
    const runsForS = 2 + random.below(60)
    // A tracer such as strace stops a running process again and again.
    const isTraced = (at) => at % 3 === 2 && at < runsForS - 2 && random.chance(1, 2)
    const run = Array.from({ length: runsForS }, (_, at) => (isTraced(at) ? 'traced' : 'running'))
    const end = random.pick(['frozen', 'traced', 'replaced', 'unseen'])
    const capMs = random.pick([Infinity, 5_000, 20_000])
    const ranAt = (runsForS - 1) * 1_000
    const at = endOfSilence([...run, ...Array(100).fill(end)], capMs)
    expect(at, `seed ${seed}`).toBe(3_000 + Math.min(ranAt + 5_000, capMs))
  }
})

test('a sample that never comes keeps no lock, and one at a time is taken', () => {
  const { machine, put, say } = holding({ mayBlockMs: 5_000 })
  say(WATCH)
  expect([kinds(put({ kind: 'tick' }, 1_000)), machine.deadline()]).toEqual([['sample'], 8_000])
})

test('a running waiter keeps a lock that it gets after a long silence', () => {
  const { put, say, ask, grant } = served({ mayBlockMs: 5_000 })
  say(WATCH)
  const open = ask(1)
  for (let at = 1_000; at <= 20_000; at += 1_000)
    if (put({ kind: 'tick' }, at).length > 0) put({ kind: 'sampled', sample: SAMPLES.running(at) })
  expect(kinds(grant(open))).toEqual(['completion'])
})
