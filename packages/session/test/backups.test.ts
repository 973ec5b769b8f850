/** Two sessions of one program on two nodes: the second has backups of the locks of the first. */
import { beforeEach, expect, test } from 'vitest'
import type { LockListener, SessionInput, SessionOutput } from '../src/index.ts'
import { clientLimits } from '../src/limits.ts'
import type { LockCall, SessionEvent } from '../src/messages.ts'
import { type Bench, bench, kinds, opened, readyBench, worth } from './session-bench.ts'

let first: Bench
let second: Bench
let held: LockCall

/** Gives the session an input, and returns its outputs. */
function give({ machine }: Bench, input: SessionInput, now = 0): readonly SessionOutput[] {
  machine.handle(input, now)
  return machine.drain()
}

function call(outputs: readonly SessionOutput[], kind: string): number {
  const sent = outputs.find((output) => output.kind === 'send' && output.call.kind === kind)
  if (sent?.kind !== 'send') throw new Error(`no ${kind} among ${kinds(outputs).join()}`)
  return sent.call.call
}

/** The outputs of this kind, with the locks that they name. */
function locksIn(outputs: readonly SessionOutput[], kind: string): readonly unknown[] {
  return outputs
    .filter((output) => output.kind === kind)
    .map((output) => 'locks' in output && output.locks)
}

function inherited(lock: number): SessionEvent {
  return { kind: 'inherited', lock, mode: 'EX', token: 1n }
}

function unlock({ machine }: Bench, { lock }: LockCall): LockCall {
  return { kind: 'unlock', call: machine.nextNumber(), lock }
}

beforeEach(() => {
  const numbers = { last: 0 }
  const survival = { ticket: 'a-ticket-of-this-test', outliveMs: 0 }
  first = readyBench(undefined, { survival, numbers, backups: true })
  second = readyBench(undefined, { survival, numbers, backups: true })
  held = first.request(1)
  first.grant(held, 2)
})

function wishesIn(outputs: readonly SessionOutput[]): readonly string[] {
  return outputs.flatMap((output) => (output.kind === 'second-session' ? [output.wish] : []))
}

function backedUpAt(now: number): readonly unknown[] {
  return locksIn(first.tick(now), 'back-up').flat()
}

/** Gives the lock a backup. */
function backUp(): void {
  give(first, { kind: 'second', isOpen: true }, 3)
  expect(backedUpAt(22)).toEqual([held.lock])
  for (const now of [400, 800]) {
    for (const session of [first, second]) {
      session.tick(now)
      session.pong(now)
    }
  }
  const { former } = first.machine
  const asked = call(give(second, { kind: 'back-up', former, locks: [held.lock] }, 800), 'continue')
  second.event(inherited(held.lock), 801)
  expect(second.event({ kind: 'continued', call: asked, isKnown: true }, 802)).toEqual([
    { kind: 'no-backups', locks: [] },
  ])
}

test('a lock that is held for a while wants a backup, again and again until it has one', () => {
  const wishes = [21, 22, 400, 800, 1_200].map((now) => {
    const outputs = first.tick(now)
    first.pong(now)
    return wishesIn(outputs)
  })
  expect(wishes).toEqual([[], ['open'], [], ['open'], ['open']])
})

test('a lock gets its backup as soon as the second session is open, and a younger lock when it is 20 to 40 ms old', () => {
  const younger = first.request(10)
  first.grant(younger, 21)
  expect([first.machine.deadline(), wishesIn(first.tick(22))]).toEqual([22, ['open']])
  give(first, { kind: 'second', isOpen: true }, 25)
  expect([backedUpAt(25), backedUpAt(44), backedUpAt(45)]).toEqual([
    [held.lock],
    [],
    [younger.lock],
  ])
})

test('a busy program gets 32 early backups between two looks, and the others at the looks', () => {
  give(first, { kind: 'second', isOpen: true }, 3)
  for (let more = 0; more < 99; more += 1) first.grant(first.request(3), 3)
  const counts = [22, 42, 62, 400, 800].map((now) => {
    const { length } = backedUpAt(now)
    first.pong(now)
    return length
  })
  expect(counts).toEqual([1, 31, 0, 0, 68])
})

test('a program with only short locks sets two timers between two looks', () => {
  first.through(unlock(first, held), {})
  const timers = [30, 60, 90, 410].map((now) => {
    first.tick(now)
    first.pong(now)
    const request = first.request(now)
    first.grant(request, now)
    const isSet = first.machine.deadline() === now + 20
    first.through(unlock(first, request), {})
    return isSet
  })
  expect(timers).toEqual([true, false, false, true])
})

test('a request that waits for a while makes its program look for other nodes, once', () => {
  first.through(unlock(first, held), {})
  first.request(3)
  const wishes = [400, 800, 1_200, 1_600].map((now) => {
    const outputs = first.tick(now)
    first.pong(now)
    return wishesIn(outputs)
  })
  expect(wishes).toEqual([[], ['find'], [], []])
})

test('a program that has only short locks for a minute needs no second session', () => {
  give(first, { kind: 'second', isOpen: true }, 3)
  first.through(unlock(first, held), {})
  let asked: readonly unknown[] = []
  let now = 400
  for (; asked.length === 0; now += 400) {
    asked = wishesIn(first.tick(now))
    first.pong(now)
  }
  expect([asked, Math.round(now / 10_000)]).toEqual([['close'], 6])
})

test('when the connection ends, the lock goes on in the second session, and others are lost', () => {
  backUp()
  const other = first.request(803)
  first.grant(other, 804)
  expect(kinds(first.disconnect(805))).toEqual(['room', 'adrift'])
  expect(first.trusts(805)).toBe(false)
  const outputs = second.continue(first, 805)
  expect(outputs).toContainEqual({ kind: 'moved', lock: held.lock, listener: undefined })
  const lost = first.tick(805).filter((output) => output.kind === 'lost')
  expect(lost).toMatchObject([{ lock: other.lock }])
  expect([second.trusts(800 + worth - 1), second.trusts(800 + worth)]).toEqual([true, false])
})

test('no answer to another call ends the move, so an unlock still waits for the locks below it', () => {
  backUp()
  const { former } = first.machine
  const late = call(give(second, { kind: 'back-up', former, locks: [99] }, 803), 'continue')
  first.disconnect(805)
  const move = call(second.continue(first, 805), 'continue')
  give(second, { kind: 'call', call: unlock(second, held) }, 806)
  const answer = (number: number) =>
    kinds(second.event({ kind: 'continued', call: number, isKnown: true }, 807))
  expect([...answer(late), ...answer(0)]).not.toContain('send unlock')
  expect(answer(move)).toContain('send unlock')
})

test('a program that wakes up and reads that its node has lost its authority goes on with the backup', () => {
  backUp()
  const late = 800 + worth
  second.tick(late - 1)
  second.pong(late - 1)
  expect(kinds(first.event({ kind: 'closed', reason: 'authority-lost' }, late))).toEqual([
    'room',
    'adrift',
  ])
  expect(kinds(second.continue(first, late))).toContain('moved')
})

test.each([
  ['waits for the locks below it', true],
  ['waits until the first node offers that lock no more', false],
])('when the first node leaves, the unlock of a backup %s', (_, hasChild) => {
  backUp()
  if (hasChild) first.grant(first.request(803), 804)
  first.event({ kind: 'leaving', forMs: 1_000 }, 805)
  const continuing = call(second.continue(first, 805), 'continue')
  expect(kinds(second.put(unlock(second, held)))).not.toContain('send unlock')
  const answered = second.event({ kind: 'continued', call: continuing, isKnown: true }, 806)
  expect(kinds(answered)).toContain('send unlock')
})

test('the unlock of a backup also waits for locks below it that the program has lost', () => {
  backUp()
  first.grant(first.request(803), 804)
  first.disconnect(805)
  const continuing = call(second.continue(first, 805), 'continue')
  expect(kinds(second.put(unlock(second, held)))).not.toContain('send unlock')
  const answered = second.event({ kind: 'continued', call: continuing, isKnown: true }, 806)
  expect(kinds(answered)).toContain('send unlock')
})

test('two lost levels below a backup are given up together before its unlock, because the node frees only whole subtrees', () => {
  backUp()
  const [child, grandchild] = [first.request(803), first.request(803)]
  for (const request of [child, grandchild]) first.grant(request, 804)
  first.disconnect(805)
  const continuing = call(second.continue(first, 805), 'continue')
  second.put(unlock(second, held))
  for (const { lock } of [child, grandchild]) second.event(inherited(lock), 806)
  const answered = second.event({ kind: 'continued', call: continuing, isKnown: true }, 807)
  expect(answered.slice(0, 2)).toMatchObject([
    { call: { kind: 'give-up', locks: [grandchild.lock, child.lock] } },
    { call: { kind: 'unlock', lock: held.lock } },
  ])
})

test('a third session asks the first one only when the master has heard that the backup is in use', () => {
  backUp()
  first.grant(first.request(803), 804)
  first.event({ kind: 'leaving', forMs: 1_000 }, 805)
  second.continue(first, 805)
  const survival = { ticket: 'a-ticket-of-this-test', outliveMs: 0 }
  const third = readyBench(undefined, { survival, numbers: { last: 99 } })
  const asked = call(third.continue(second, 806), 'continue')
  expect(kinds(third.continue(first, 806))).not.toContain('send continue')
  const answered = third.event({ kind: 'continued', call: asked, isKnown: true }, 807)
  expect(kinds(answered)).toContain('send continue')
})

test('a second session that is not trusted stops the first one at once, so that no lock changes its mode', () => {
  give(second, { kind: 'back-up', former: first.machine.former, locks: [held.lock] })
  first.tick(400)
  first.pong(400)
  expect(first.trusts(worth)).toBe(true)
  second.continue(first, worth)
  expect(first.trusts(worth)).toBe(false)
})

test('the answer for backups does not overtake a backup that waits for trust', () => {
  const asked = give(second, { kind: 'back-up', former: first.machine.former, locks: [held.lock] })
  second.event(inherited(held.lock), worth + 1)
  const answered = second.event(
    { kind: 'continued', call: call(asked, 'continue'), isKnown: true },
    worth + 2,
  )
  expect(locksIn([...answered, ...second.pong(worth + 3)], 'no-backups')).toEqual([[]])
})

test('a request of a session that has ended is made again before its node can hand the lock over', () => {
  backUp()
  first.request(803)
  first.disconnect(805)
  const sent = kinds(second.continue(first, 805)).filter((kind) => kind.startsWith('send'))
  expect(sent).toEqual(['send request', 'send continue'])
})

test('a lock gets no new backup while locks below it may still come', () => {
  backUp()
  first.grant(first.request(803), 804)
  first.event({ kind: 'leaving', forMs: 5_000 }, 805)
  second.continue(first, 805)
  give(second, { kind: 'second', isOpen: true }, 806)
  for (const now of [1_200, 1_600, 2_000]) {
    expect(locksIn(second.tick(now), 'back-up')).toEqual([])
    second.pong(now)
  }
})

test('without a session that continues it, the lock is lost at once', () => {
  backUp()
  first.disconnect(805)
  expect(kinds(first.tick(805))).toContain('lost')
})

test('an unlock waits until the backup has gone, so that others find the lock free', () => {
  backUp()
  const asked = first.put(unlock(first, held))
  expect([kinds(asked), locksIn(asked, 'drop-backups')]).toEqual([['drop-backups'], [[held.lock]]])
  const back = call(
    give(second, { kind: 'drop-backups', locks: [held.lock], isLost: false }, 810),
    'unlock',
  )
  const completion = { kind: 'completion', lock: held.lock, outcome: 'unlocked' } as const
  const gone = second.event({ ...completion, call: back }, 811)
  expect(locksIn(gone, 'no-backups')).toEqual([[held.lock]])
  expect(kinds(give(first, { kind: 'no-backups', locks: [held.lock] }, 812))).toEqual([
    'send unlock',
  ])
})

function holdBackGrant(): void {
  const terms = { mode: 'EX', noQueue: false, queueFair: false, useValue: false } as const
  const [call, { lock }] = [first.machine.nextNumber(), held]
  const convert = { kind: 'convert', call, lock, ...terms } as const
  first.put(convert)
  give(first, { kind: 'no-backups', locks: [lock] }, 803)
  first.event({ kind: 'queued', call, lock }, 804)
  give(first, { kind: 'back-up-now', locks: [lock] }, 805)
  first.grant(convert, 806)
}

const holdBackUnlock = (): void => void first.put(unlock(first, held))

test.each([
  ['ends when the first node renews its promise', holdBackUnlock, () => 5_000, true],
  ['ends, too, when it is a grant that waits', holdBackGrant, () => 5_000, true],
  [
    'stays when the first node does not, for that one may have failed',
    holdBackUnlock,
    (now: number) => 5_000 - now,
    false,
  ],
])(
  'while an unlock waits for the end of a backup, the second session %s',
  (_, holdBack, authorityAt, ends) => {
    const survival = { ticket: 'a-ticket-of-this-test', outliveMs: 0 }
    first = bench(undefined, { survival, backups: true })
    first.event({ ...opened, leaseMs: 10_000 } as SessionEvent, 0)
    first.pong(0)
    held = first.request(1)
    first.grant(held, 2)
    backUp()
    holdBack()
    const wishes = [1_200, 1_600, 2_000, 2_400].flatMap((now) => {
      const outputs = first.tick(now)
      first.pong(now, authorityAt(now))
      return wishesIn(outputs)
    })
    expect(wishes.includes('close')).toBe(ends)
  },
)

test('when the second session ends, calls that waited for it are sent', () => {
  backUp()
  first.put(unlock(first, held))
  expect(kinds(give(first, { kind: 'second', isOpen: false }, 810))).toEqual(['send unlock'])
})

test('an unlock waits for a backup that is still on its way, and that goes back at once', () => {
  const { former } = first.machine
  const asked = give(second, { kind: 'back-up', former, locks: [held.lock] }, 3)
  const drop = { kind: 'drop-backups', locks: [held.lock], isLost: false } as const
  expect(give(second, drop, 4)).toEqual([])
  const back = call(second.event(inherited(held.lock), 5), 'unlock')
  const over = { kind: 'continued', call: call(asked, 'continue'), isKnown: true } as const
  expect(second.event(over, 6)).toEqual([{ kind: 'no-backups', locks: [] }])
  const completion = { kind: 'completion', lock: held.lock, outcome: 'unlocked' } as const
  expect(kinds(second.event({ ...completion, call: back }, 7))).toContain('no-backups')
})

test('an unlock waits no longer when there is no backup after all', () => {
  const { former } = first.machine
  const asked = give(second, { kind: 'back-up', former, locks: [held.lock] }, 3)
  give(second, { kind: 'drop-backups', locks: [held.lock], isLost: false }, 4)
  const over = { kind: 'continued', call: call(asked, 'continue'), isKnown: true } as const
  expect(locksIn(second.event(over, 6), 'no-backups')).toEqual([[held.lock]])
})

test('a lock that gets no backup asks again soon, because a stranded one may be in its way, and later seldom', () => {
  give(first, { kind: 'second', isOpen: true }, 3)
  const askedAt: number[] = []
  for (let now = 400; now <= 30_000; now += 400) {
    const [locks] = locksIn(first.tick(now), 'back-up')
    first.pong(now)
    if (locks === undefined) continue
    askedAt.push(now)
    give(first, { kind: 'no-backups', locks: [held.lock] }, now)
  }
  const pauses = askedAt.slice(1).map((at, index) => at - (askedAt[index] ?? 0))
  expect(pauses).toEqual([...Array.from({ length: 16 }, () => 800), 10_400])
})

test('a program that waits for the lock is named again when the second session takes over', () => {
  backUp()
  second.event({ kind: 'blocking', lock: held.lock, mode: 'PR' }, 803)
  first.disconnect(805)
  expect(kinds(second.continue(first, 805))).toEqual([
    'moved',
    'blocking',
    'continued',
    'send continue',
  ])
})

test('a backup that its node takes back is no lock after the first session has ended', () => {
  backUp()
  second.event({ kind: 'revoking', locks: [held.lock], detail: 'by an operator' }, 803)
  first.disconnect(805)
  const moved = second.continue(first, 805).filter(({ kind }) => kind === 'moved')
  expect([moved, second.trusts(805)]).toEqual([[], true])
})

test('an unlock that waits for the end of the backup ends, when the lock is revoked meanwhile', () => {
  backUp()
  const asked = unlock(first, held)
  const outputs = [...first.put(asked)]
  outputs.push(...first.event({ kind: 'revoking', locks: [held.lock], detail: 'x' }, 811))
  outputs.push(...give(first, { kind: 'no-backups', locks: [held.lock] }, 812))
  const isOver = outputs.some(
    (output) =>
      output.kind === 'completed' || (output.kind === 'send' && output.call.kind === 'unlock'),
  )
  expect(isOver).toBe(true)
})

test('a lock with a call under way gets no backup, because the call would wait for it', () => {
  give(first, { kind: 'second', isOpen: true }, 3)
  const { lock } = held
  const call = first.machine.nextNumber()
  const convert = {
    kind: 'convert',
    call,
    lock,
    mode: 'PR',
    noQueue: false,
    useValue: false,
  } as const
  expect(kinds(first.put({ ...convert, queueFair: false } as LockCall))).toEqual(['send convert'])
  expect([22, 400, 800].flatMap(backedUpAt)).toEqual([])
})

test('the backup of a lock that is lost is given up, as the program may not have written a newer value', () => {
  backUp()
  const ended = first.event({ kind: 'closed', reason: 'revoked', detail: 'by an operator' }, 803)
  expect(locksIn(ended, 'drop-backups')).toEqual([[held.lock]])
  const back = give(second, { kind: 'drop-backups', locks: [held.lock], isLost: true }, 804)
  expect(back[0]).toMatchObject({ kind: 'send', call: { kind: 'give-up', locks: [held.lock] } })
})

test('a program whose session was revoked while it blocked does not go on with its backups', () => {
  backUp()
  first.heard({ kind: 'ended', end: { reason: 'revoked' } })
  expect(locksIn(first.tick(5_000), 'drop-backups')).toEqual([[held.lock]])
  expect(first.machine.ended).toMatchObject({ reason: 'revoked' })
})

test('the backups stay when the trust ends with the first of two events of a frame', () => {
  backUp()
  const event = { kind: 'blocking', lock: held.lock, mode: 'EX' } as const
  first.machine.handle({ kind: 'event', event }, 5_000)
  expect(kinds(first.event(event, 5_000))).not.toContain('lost')
  expect(kinds(first.tick(5_000))).toContain('lost')
})

test('a call on a lock ends the backup below it first, and then its own', () => {
  const below = first.request(3)
  const listener = { parentNumber: held.lock } as LockListener
  give(first, { kind: 'call', call: below, listener }, 3)
  first.grant(below, 4)
  give(first, { kind: 'second', isOpen: true }, 5)
  for (const now of [400, 800]) {
    first.tick(now)
    first.pong(now)
  }
  const none = (lock: number) => give(first, { kind: 'no-backups', locks: [lock] }, 801)
  expect(locksIn(first.put(unlock(first, held)), 'drop-backups')).toEqual([[below.lock]])
  expect(none(below.lock)).toMatchObject([{ kind: 'drop-backups', locks: [held.lock] }])
  expect(kinds(none(held.lock))).toEqual(['send unlock'])
})

test('a program with more locks than `backupsMax` gets a backup only on request, up to that number', () => {
  const survival = { ticket: 'a-ticket-of-this-test', outliveMs: 0 }
  first = readyBench(clientLimits({ backupsMax: 1 }), { survival, backups: true })
  const requests = [first.request(1), first.request(1)]
  for (const request of requests) first.grant(request, 2)
  give(first, { kind: 'second', isOpen: true }, 3)
  expect(locksIn([...first.tick(400), ...first.tick(800)], 'back-up')).toEqual([])
  const wish = { kind: 'back-up-now', locks: requests.map(({ lock }) => lock) } as const
  const outputs = [...give(first, wish, 801), ...give(first, wish, 802)]
  expect(locksIn(outputs, 'back-up')).toEqual([[requests[0]?.lock]])
})

test('the second session stays when each look finds another unlock that waits for it', () => {
  const survival = { ticket: 'a-ticket-of-this-test', outliveMs: 0 }
  first = bench(undefined, { survival, backups: true })
  first.event({ ...opened, leaseMs: 10_000 } as SessionEvent, 0)
  first.pong(0, 5_000)
  const requests = [first.request(1), first.request(1), first.request(1), first.request(1)]
  for (const request of requests) first.grant(request, 2)
  give(first, { kind: 'second', isOpen: true }, 3)
  const wishes = requests.flatMap((request, at) => {
    const now = 400 * (at + 1)
    give(first, { kind: 'back-up-now', locks: [request.lock] }, now - 1)
    expect(kinds(first.put(unlock(first, request)))).toEqual(['drop-backups'])
    const outputs = first.tick(now)
    first.pong(now, 5_000)
    give(first, { kind: 'no-backups', locks: [request.lock] }, now)
    return wishesIn(outputs)
  })
  expect(wishes).toEqual([])
})

test('a thousand wishes for backups share calls, because each call under way costs the node a look at all others', () => {
  const { former } = first.machine
  const locks = Array.from({ length: 1_000 }, (_, at) => 10_000 + at)
  const outputs = locks.flatMap((lock) => give(second, { kind: 'back-up', former, locks: [lock] }))
  expect(outputs).toHaveLength(64)
  const dropped = give(second, { kind: 'drop-backups', locks: [10_999], isLost: false })
  expect(dropped).toEqual([{ kind: 'no-backups', locks: [10_999] }])
  expect(second.machine.backupOf(10_998)).toBe('asked')
  const answered = outputs.flatMap((output) =>
    second.event({ kind: 'continued', call: call([output], 'continue'), isKnown: true }, 3),
  )
  const calls = [...outputs, ...answered].flatMap((one) => (one.kind === 'send' ? [one.call] : []))
  expect(calls).toHaveLength(68)
  expect(calls.flatMap((one) => ('locks' in one ? one.locks : []))).toEqual(locks.slice(0, -1))
})

test('one look asks for a part of many backups, and the next look for the rest', () => {
  for (let count = 1; count < 5_000; count += 1) first.grant(first.request(1), 2)
  give(first, { kind: 'second', isOpen: true }, 3)
  const asked = [400, 800, 1_200, 1_600].flatMap((now) => {
    const locks = locksIn(first.tick(now), 'back-up')
    first.pong(now)
    return locks
  })
  const sizes = asked.map((locks) => [locks].flat().length)
  expect([Math.max(...sizes), asked.flat().length]).toEqual([2_560, 5_000])
})
