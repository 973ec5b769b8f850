/** A session that continues another one: after a broken connection, and when the node leaves. */
import { describe, expect, test } from 'vitest'
import type { LockListener, SessionOutput } from '../src/index.ts'
import type { LockCall, LockMode, SessionEvent } from '../src/messages.ts'
import { type Bench, kinds, readyBench, worth } from './session-bench.ts'

const ticket = 'a-ticket-of-this-test'

/** Two sessions of one program: one that holds a lock, and the next one. */
function pair(outliveMs = 1_000): { former: Bench; next: Bench; held: LockCall } {
  const options = { survival: { ticket, outliveMs }, numbers: { last: 0 } }
  const former = readyBench(undefined, options)
  const held = former.request(1)
  former.grant(held, 2)
  return { former, next: readyBench(undefined, options), held }
}

function callOf(outputs: readonly SessionOutput[], kind: string): number {
  const sent = outputs.find((output) => output.kind === 'send' && output.call.kind === kind)
  if (sent?.kind !== 'send') throw new Error(`no ${kind} was sent`)
  return sent.call.call
}

function inherited(lock: number, more: Partial<SessionEvent> = {}): SessionEvent {
  return { kind: 'inherited', lock, mode: 'EX', token: 1n, ...more } as SessionEvent
}

/** The completions among the outputs, as `outcome lock`. */
function ends(outputs: readonly SessionOutput[]): readonly string[] {
  return outputs.flatMap((output) =>
    output.kind === 'completed' ? [`${output.completion.outcome} ${output.completion.lock}`] : [],
  )
}

function convert({ machine }: Bench, lock: number, more: object = {}): LockCall {
  const terms = { mode: 'PR', noQueue: false, queueFair: false, useValue: false } as const
  return { kind: 'convert', call: machine.nextNumber(), lock, ...terms, ...more }
}

describe('after a broken connection', () => {
  test('the lock stays trusted by the last answer, and no longer', () => {
    const { former } = pair()
    expect(kinds(former.disconnect(10))).toEqual(['room', 'adrift'])
    expect(former.machine.trustedUntil).toBe(worth)
    expect(kinds(former.tick(worth))).toContain('lost')
  })

  test('the move ends when the node refuses it, so that no call waits for it for ever', () => {
    const { former, next } = pair()
    former.disconnect(10)
    const call = callOf(next.continue(former, 20), 'continue')
    expect(kinds(next.event({ kind: 'refused', call, reason: 'full' }, 30))).toContain('continued')
    expect(former.machine.ended).toEqual({ reason: 'connection-lost' })
  })

  test('the next session has the lock from its `inherited` event on', () => {
    const { former, next, held } = pair()
    former.disconnect(10)
    const call = callOf(next.continue(former, 20), 'continue')
    expect(kinds(next.event(inherited(held.lock), 30))).toEqual(['moved'])
    expect(kinds(former.tick(worth + 1))).not.toContain('lost')
    expect(kinds(next.event({ kind: 'continued', call, isKnown: true }, 40))).toEqual([
      'continued',
      'send give-up',
    ])
    expect(former.machine.ended).toEqual({ reason: 'continued' })
    expect(kinds(next.tick(worth + 1))).toContain('lost')
  })

  test('a lock that does not come in time is lost, and is given back when it comes all the same', () => {
    const { former, next, held } = pair()
    former.disconnect(10)
    const call = callOf(next.continue(former, 20), 'continue')
    next.tick(500)
    next.pong(501)
    expect(kinds(former.tick(worth))).toContain('lost')
    expect(kinds(next.event(inherited(held.lock), worth + 1))).toContain('send give-up')
    next.event({ kind: 'continued', call, isKnown: true }, worth + 2)
    expect(next.machine.ended).toBe(undefined)
  })

  test('a request that waits is made again at once, in the next session', () => {
    const { former, next } = pair()
    const waiting = { ...former.request(3), alone: true } as LockCall
    former.put(waiting)
    former.disconnect(10)
    const outputs = next.continue(former, 20)
    expect(kinds(outputs)).toEqual(['moved', 'send request', 'send continue'])
    expect(ends(next.grant(waiting, 30))).toEqual([`granted ${waiting.lock}`])
  })

  test('a persistent request waits for the former node, which may have granted it unheard', () => {
    const { former, next } = pair()
    const waiting = { ...former.request(3), alone: true, persistent: true } as LockCall
    former.put(waiting)
    former.disconnect(10)
    expect(kinds(next.continue(former, 20))).toEqual(['send continue'])
    expect(ends(next.event(inherited(waiting.lock), 30))).toEqual([`granted ${waiting.lock}`])
  })

  test.each(['unlock', 'cancel'] as const)('a request is not made again after its %s', (kind) => {
    const { former, next } = pair()
    const waiting = former.request(3)
    former.put(waiting)
    former.put({ kind, call: former.machine.nextNumber(), lock: waiting.lock })
    former.disconnect(10)
    const call = callOf(next.continue(former, 20), 'continue')
    const over = next.event({ kind: 'continued', call, isKnown: true }, 30)
    expect(kinds(over)).not.toContain('send request')
    const outcome = kind === 'unlock' ? 'unlocked' : 'cancelled'
    expect(ends([...over, ...former.tick(31)])).toContain(`${outcome} ${waiting.lock}`)
  })

  test('a request is made again although the locks below it are given up', () => {
    const { former, next } = pair()
    const waiting = former.request(3)
    const call = former.machine.nextNumber()
    former.put(waiting)
    former.put({ kind: 'unlock', call, lock: waiting.lock, subtree: 'below' })
    former.disconnect(10)
    const asked = callOf(next.continue(former, 20), 'continue')
    const over = next.event({ kind: 'continued', call: asked, isKnown: true }, 30)
    expect(kinds(over)).toContain('send request')
  })

  test('a conversion of a lock that does not come is lost, also when it was cancelled', () => {
    const { former, next, held } = pair()
    former.put(convert(former, held.lock))
    former.put({ kind: 'cancel', call: former.machine.nextNumber(), lock: held.lock })
    former.disconnect(10)
    const asked = callOf(next.continue(former, 20), 'continue')
    const over = next.event({ kind: 'continued', call: asked, isKnown: true }, 30)
    const outcomes = ends([...over, ...former.tick(31)])
    expect(outcomes).toEqual([`lost ${held.lock}`, `lost ${held.lock}`])
  })

  test('with `outliveMs` 0 the node frees the locks at once, so they are lost at once', () => {
    const { former } = pair(0)
    expect(kinds(former.disconnect(10))).toEqual(['lost', 'ended'])
  })

  test('a node that answers no ping is taken for cut off, but not after a pause of this process', () => {
    const { former } = pair()
    const late = kinds(former.tick(900))
    expect(late).toEqual(['send ping'])
    former.pong(901)
    const heard = [1_100, 1_300, 1_500, 1_700].flatMap((now) => kinds(former.tick(now)))
    expect(heard).toEqual(['send ping', 'send ping', 'send ping', 'room', 'adrift'])
  })
})

test.each([
  [1_000, 'adrift'],
  [0, 'ended'],
])(
  'a request does not wait for the whole lease at a node that hangs (outliveMs %i)',
  (outliveMs, how) => {
    const session = readyBench(undefined, { survival: { ticket, outliveMs }, numbers: { last: 0 } })
    session.request(1)
    const heard = [200, 400, 600, 780].flatMap((now) => kinds(session.tick(now)))
    expect(heard).not.toContain(how)
    expect(kinds(session.tick(950))).toContain(how)
  },
)

test('calls on a tree keep their order, whatever the order in which its locks come', () => {
  const { former, next, held } = pair()
  const below = former.request(3)
  former.grant(below, 4)
  former.disconnect(10)
  const first = { kind: 'unlock', call: former.machine.nextNumber(), lock: below.lock } as const
  const call = former.machine.nextNumber()
  former.put(first)
  former.put({ kind: 'unlock', call, lock: held.lock, subtree: 'with' })
  const asked = callOf(next.continue(former, 20), 'continue')
  next.event(inherited(held.lock), 30)
  next.event(inherited(below.lock), 31)
  const over = next.event({ kind: 'continued', call: asked, isKnown: true }, 40)
  const sent = over.flatMap((output) => (output.kind === 'send' ? [output.call.call] : []))
  expect(sent.slice(0, 2)).toEqual([first.call, call])
})

describe('a call whose answer was lost', () => {
  function play(
    make: (former: Bench, lock: number) => LockCall,
    event?: Partial<SessionEvent>,
    before: LockMode = 'EX',
  ) {
    const { former, next, held } = pair()
    const listener = { claim: { mode: before } } as LockListener
    former.machine.handle({ kind: 'call', call: make(former, held.lock), listener }, 3)
    former.machine.drain()
    former.disconnect(10)
    const asked = callOf(next.continue(former, 20), 'continue')
    const there = event === undefined ? [] : next.event(inherited(held.lock, event), 30)
    // Nothing is sent before all locks have come: one may be below another.
    expect(kinds(there).filter((kind) => kind.startsWith('send'))).toEqual([])
    const over = next.event({ kind: 'continued', call: asked, isKnown: true }, 40)
    return [...there, ...over, ...former.tick(41)]
  }

  test('a conversion that was carried out is granted', () => {
    const writing = { useValue: true, value: new Uint8Array(1) }
    const outputs = play((former, lock) => convert(former, lock, writing), { mode: 'PR' } as never)
    expect(ends(outputs)).toEqual(['granted 4'])
  })

  const mayWrite = { mode: 'EX', alternateCW: true, useValue: true, value: new Uint8Array(1) }

  test.each([
    ['EX', undefined],
    ['CW', true],
  ])('a conversion from PW that got %s is not carried out a second time', (mode, alternate) => {
    const outputs = play((former, lock) => convert(former, lock, mayWrite), { mode } as never, 'PW')
    const completions = outputs.flatMap((one) => (one.kind === 'completed' ? [one.completion] : []))
    expect(completions.map((one) => [one.outcome, one.mode, one.alternate])).toEqual([
      ['granted', mode, alternate],
    ])
    expect(kinds(outputs)).not.toContain('send convert')
  })

  test('a conversion that has demoted its lock is made again without its value', () => {
    const terms = { ...mayWrite, demote: true }
    const outputs = play(
      (former, lock) => convert(former, lock, terms),
      { mode: 'NL' } as never,
      'PW',
    )
    const sent = outputs.flatMap((output) => (output.kind === 'send' ? [output.call] : []))
    expect(sent[0]).toMatchObject({ kind: 'convert', mode: 'EX', useValue: true })
    expect(sent[0]).not.toHaveProperty('value')
  })

  test.each([{ invalidate: true }, { persistent: true }])(
    'a conversion to the same mode with %j is made again',
    (terms) => {
      const outputs = play((former, lock) => convert(former, lock, { mode: 'EX', ...terms }), {})
      expect([ends(outputs), kinds(outputs).includes('send convert')]).toEqual([[], true])
    },
  )

  test('a conversion that was not is made again', () => {
    expect(kinds(play((former, lock) => convert(former, lock), {}))).toContain('send convert')
  })

  test('a conversion that may only lack its value is made again without terms of waiting', () => {
    const terms = { mode: 'EX', useValue: true, value: new Uint8Array(1) }
    const outputs = play(
      (former, lock) => convert(former, lock, { ...terms, queueFair: true, atHead: true }),
      {},
    )
    const sent = outputs.flatMap((output) => (output.kind === 'send' ? [output.call] : []))
    expect(sent[0]).toMatchObject({ ...terms, queueFair: false })
    expect(sent[0]).not.toHaveProperty('atHead')
  })

  test('an unlock that was carried out is one', () => {
    const outputs = play(({ machine }, lock) => ({
      kind: 'unlock',
      call: machine.nextNumber(),
      lock,
    }))
    expect(ends(outputs)).toEqual(['unlocked 4'])
    expect(kinds(outputs)).toContain('unlocked')
  })

  test('an unlock that was not is made again', () => {
    const outputs = play(
      ({ machine }, lock) => ({ kind: 'unlock', call: machine.nextNumber(), lock }),
      {},
    )
    expect(kinds(outputs)).toContain('send unlock')
  })
})

describe('when the node leaves', () => {
  test('it ends at once when nothing is held there and no call waits', () => {
    const { former, next, held } = pair()
    former.through({ kind: 'unlock', call: former.machine.nextNumber(), lock: held.lock }, {})
    former.event({ kind: 'leaving', forMs: 2_000 }, 2)
    const asked = callOf(next.continue(former, 6), 'continue')
    next.event({ kind: 'continued', call: asked, isKnown: true }, 7)
    expect(former.machine.ended).toEqual({ reason: 'continued' })
  })
})

describe('a lock on its way, which either node may have,', () => {
  test('stays trusted for as long as both nodes answer', () => {
    const { former, next } = pair()
    next.continue(former, 20)
    for (let now = 200; now < 5_000; now += 200) {
      for (const session of [former, next]) {
        expect(kinds([...session.tick(now), ...session.pong(now)])).toContain('send ping')
      }
    }
    expect(former.trusts(5_000)).toBe(true)
  })

  test('is lost when the promise of the next node ends first', () => {
    const { former, next } = pair()
    former.tick(500)
    former.pong(500)
    next.continue(former, 510)
    expect(former.machine.trustedUntil).toBe(worth)
    expect(kinds(former.tick(worth))).toContain('lost')
  })

  test('is lost at once when the next session ends', () => {
    const { former, next } = pair()
    next.continue(former, 20)
    expect(kinds(next.event({ kind: 'closed', reason: 'revoked' }, 30))).toContain('continued')
    expect(kinds(former.tick(30))).toContain('lost')
  })

  test('outlives the former connection once its node has begun the move', () => {
    const { former, next } = pair(0)
    next.continue(former, 20)
    former.event({ kind: 'moving' }, 21)
    expect(kinds(former.disconnect(30))).toContain('adrift')
  })

  test('stays where it is until the next session is trusted', () => {
    const { former, next } = pair()
    former.tick(900)
    former.pong(900)
    expect(kinds(next.continue(former, 950))).toEqual(['send ping'])
    expect(former.trusts(950)).toBe(true)
    expect(kinds(next.pong(951))).toEqual(['send continue'])
  })

  test('waits for a third session when the connection of the next one breaks', () => {
    const { former, next } = pair()
    next.continue(former, 20)
    expect(kinds(next.disconnect(30))).toContain('adrift')
    expect(former.trusts(31)).toBe(true)
  })
})

describe('with three sessions, each of which continues the one before', () => {
  /** The second session has asked for the lock of the first one, and the third session for those of both. */
  function three(meanwhile?: (second: Bench, lock: number) => void) {
    const { former: first, next: second, held } = pair()
    first.disconnect(10)
    const call = callOf(second.continue(first, 20), 'continue')
    meanwhile?.(second, held.lock)
    const third = readyBench(undefined, {
      survival: { ticket, outliveMs: 1_000 },
      numbers: { last: 99 },
    })
    const calls = [second, first].map((one) => callOf(third.continue(one, 40), 'continue'))
    second.tick(41)
    return { first, second, third, lock: held.lock, calls: [...calls, call] }
  }

  test('a lock that was on its way to the second comes to the third', () => {
    const { first, third, lock, calls } = three()
    third.event({ kind: 'continued', call: calls[1] ?? 0, isKnown: true }, 50)
    expect(kinds(third.event(inherited(lock), 60))).toEqual(['moved'])
    third.event({ kind: 'continued', call: calls[0] ?? 0, isKnown: true }, 70)
    expect(kinds(first.tick(71))).not.toContain('lost')
  })

  test("the first session's copy of a repeated request does not pass for the lock", () => {
    const { former: first, next: second } = pair()
    const request = { ...first.request(3), alone: true } as LockCall
    first.put(request)
    first.disconnect(10)
    second.continue(first, 20)
    second.grant(request, 30)
    const survival = { ticket, outliveMs: 1_000 }
    const third = readyBench(undefined, { survival, numbers: { last: 99 } })
    const call = callOf(third.continue(second, 40), 'continue')
    expect(kinds(third.continue(first, 40))).not.toContain('send continue')
    const answered = third.event({ kind: 'continued', call, isKnown: false }, 50)
    expect(kinds(answered)).toContain('send continue')
    expect(kinds(third.event(inherited(request.lock), 60))).toEqual(['send give-up'])
  })

  test('that copy goes back when only the answer to a cancel of the request is missing', () => {
    const { former: first, next: second } = pair()
    const request = { ...first.request(3), alone: true } as LockCall
    const { call, lock } = request
    first.put(request)
    first.disconnect(10)
    second.continue(first, 20)
    second.put({ kind: 'cancel', call: 50, lock })
    second.event({ kind: 'completion', call, lock, outcome: 'cancelled' }, 30)
    const survival = { ticket, outliveMs: 1_000 }
    const third = readyBench(undefined, { survival, numbers: { last: 99 } })
    third.continue(second, 40)
    expect.soft(kinds(third.continue(first, 40))).toContain('send continue')
    expect(kinds(third.event(inherited(lock), 60))).toEqual(['send give-up'])
  })

  test('the third wants no second session until it has asked for both', () => {
    const { former: first, next: second, held } = pair()
    second.machine.handle({ kind: 'back-up', former: first.machine.former, locks: [held.lock] }, 5)
    const survival = { ticket, outliveMs: 1_000 }
    const third = readyBench(undefined, { survival, numbers: { last: 99 }, backups: true })
    const call = callOf(third.continue(second, 10), 'continue')
    third.continue(first, 10)
    const request = third.request(11)
    third.grant(request, 12)
    const wish = (now: number): readonly string[] => {
      third.machine.handle({ kind: 'back-up-now', locks: [request.lock] }, now)
      return kinds(third.machine.drain())
    }
    expect(wish(13)).toEqual([])
    third.event({ kind: 'continued', call, isKnown: true }, 14)
    expect(wish(15)).toEqual(['second-session'])
  })

  test('that copy answers a request that still waits, because the node would refuse its number again', () => {
    const { former: first, next: second } = pair()
    const request = { ...first.request(3), alone: true } as LockCall
    first.put(request)
    first.disconnect(10)
    second.continue(first, 20)
    second.event({ kind: 'leaving', forMs: 1_000 }, 30)
    const survival = { ticket, outliveMs: 1_000 }
    const third = readyBench(undefined, { survival, numbers: { last: 99 } })
    const call = callOf(third.continue(second, 40), 'continue')
    third.continue(first, 40)
    third.event({ kind: 'continued', call, isKnown: true }, 50)
    expect(ends(third.event(inherited(request.lock), 60))).toEqual([`granted ${request.lock}`])
  })

  test('the second gives nothing back when it hears of a lock after the third', () => {
    const { second, third, lock, calls } = three()
    third.event(inherited(lock), 50)
    expect(kinds(second.event(inherited(lock), 51))).toEqual([])
    const over = third.event({ kind: 'continued', call: calls[0] ?? 0, isKnown: true }, 60)
    const last = third.event({ kind: 'continued', call: calls[1] ?? 0, isKnown: true }, 61)
    expect([...ends(over), ...ends(last), ...ends(second.tick(62))]).toEqual([])
  })

  test('a call on a lock goes with it to the third, and the second does not send it', () => {
    const { second, third, lock, calls } = three((session, held) => {
      session.event(inherited(held), 30)
      session.put({ kind: 'unlock', call: session.machine.nextNumber(), lock: held })
    })
    const there = second.event({ kind: 'continued', call: calls[2] ?? 0, isKnown: true }, 51)
    expect(kinds(there)).not.toContain('send unlock')
    third.event(inherited(lock), 60)
    third.event({ kind: 'continued', call: calls[0] ?? 0, isKnown: true }, 61)
    const over = third.event({ kind: 'continued', call: calls[1] ?? 0, isKnown: true }, 62)
    expect(kinds(over)).toContain('send unlock')
  })
})
