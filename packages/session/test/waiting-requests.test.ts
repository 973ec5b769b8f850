/** What a session does so that its waiting requests keep their places when it moves. */
import { describe, expect, test } from 'vitest'
import type { SessionOutput } from '../src/index.ts'
import type { LockCall, SessionEvent } from '../src/messages.ts'
import { type Bench, kinds, readyBench } from './session-bench.ts'

const LEAVING: SessionEvent = { kind: 'leaving', forMs: 800 }

function pair(): { former: Bench; next: Bench } {
  const survival = { ticket: 'a-ticket-of-this-test', outliveMs: 1_000 }
  const options = { survival, numbers: { last: 0 } }
  return { former: readyBench(undefined, options), next: readyBench(undefined, options) }
}

function ask(session: Bench, terms: object): LockCall {
  const call = { ...session.request(3), ...terms } as LockCall
  session.put(call)
  return call
}

function end({ call, lock }: LockCall, outcome: 'cancelled' | 'unlocked'): SessionEvent {
  return { kind: 'completion', call, lock, outcome }
}

/** Lets `next` continue `former`, and gives it these locks. Returns the outputs of `next`. */
function move(former: Bench, next: Bench, locks: readonly number[] = []): readonly SessionOutput[] {
  const first = next.continue(former, 600)
  const asked = first.findLast((output) => output.kind === 'send')
  const call = asked?.call.call ?? 0
  return [
    ...first,
    ...locks.flatMap((lock) => next.event({ kind: 'inherited', lock, mode: 'EX' }, 601)),
    ...next.event({ kind: 'continued', call, isKnown: true }, 602),
  ]
}

const sent = (outputs: readonly SessionOutput[]): readonly string[] =>
  outputs.flatMap((one) => (one.kind === 'send' && one.call.kind !== 'ping' ? [one.call.kind] : []))

describe('when the node leaves', () => {
  test('a request stays in its queue, and the next session makes it before it gives the other places up', () => {
    const { former, next } = pair()
    former.request(3)
    expect(kinds(former.event(LEAVING, 3))).toEqual(['leaving'])
    former.request(5)
    expect(sent(move(former, next))).toEqual(['continue', 'request', 'request', 'give-up'])
  })

  test('the owner hears of a grant only when the next session has the lock', () => {
    const { former, next } = pair()
    const waiting = ask(former, { alone: true })
    former.event(LEAVING, 3)
    expect(former.grant(waiting, 4)).toEqual([])
    const outputs = move(former, next, [waiting.lock])
    expect(sent(outputs)).not.toContain('request')
    expect(outputs).toContainEqual(expect.objectContaining({ kind: 'completed' }))
  })

  test('without a next session the request is freed soon, and made again later', () => {
    const { former, next } = pair()
    const waiting = former.request(3)
    former.event(LEAVING, 3)
    expect(sent([...former.tick(250), ...former.pong(250)])).toEqual([])
    expect(sent([...former.tick(500), ...former.pong(500)])).toEqual(['unlock'])
    expect(former.event(end(waiting, 'unlocked'), 501)).toEqual([])
    expect(sent(move(former, next))).toContain('request')
  })

  test('an unlock behind a refused request moves with that request', () => {
    const { former, next } = pair()
    const waiting = ask(former, { alone: true })
    const unlock = {
      kind: 'unlock',
      call: former.machine.nextNumber(),
      lock: waiting.lock,
    } as const
    former.put(unlock)
    former.event(LEAVING, 3)
    const refused = { kind: 'completion', lock: waiting.lock, outcome: 'refused' } as const
    expect(former.event({ ...refused, call: waiting.call, code: 'leaving' }, 4)).toEqual([])
    expect(former.event({ ...refused, call: unlock.call }, 4)).toEqual([])
    expect(sent(move(former, next)).slice(0, 2)).toEqual(['request', 'unlock'])
  })

  test('a request that its owner has unlocked ends there', () => {
    const { former } = pair()
    const waiting = former.request(3)
    former.put({ kind: 'unlock', call: former.machine.nextNumber(), lock: waiting.lock })
    former.event(LEAVING, 3)
    expect(kinds(former.event(end(waiting, 'unlocked'), 4))).toEqual(['completed'])
  })

  test('a request with a conversion behind it is granted here, and is not made again', () => {
    const { former, next } = pair()
    const first = ask(former, { mode: 'NL', owner: 'a group' })
    const terms = { mode: 'EX', noQueue: false, queueFair: false, useValue: false } as const
    const { lock } = first
    const second: LockCall = { kind: 'convert', call: former.machine.nextNumber(), lock, ...terms }
    former.put(second)
    former.event(LEAVING, 3)
    const heard = [...former.grant(first, 4), ...former.grant(second, 4)]
    expect(sent(move(former, next, [lock]))).not.toContain('request')
    expect(kinds(heard)).toEqual(['completed', 'completed'])
  })

  test('the owner hears the grant of a persistent request, which would else stay as an unknown orphan', () => {
    const { former } = pair()
    const [early, late] = [ask(former, { persistent: true }), ask(former, { persistent: true })]
    former.event(LEAVING, 3)
    expect(kinds(former.grant(early, 4))).toEqual(['completed'])
    expect(sent([...former.tick(500), ...former.pong(500)])).toEqual(['unlock'])
    expect(former.grant(late, 501)).toEqual([])
  })

  test('a request that never waits is cancelled, and a grant that crosses the news counts', () => {
    const { former } = pair()
    const tried = ask(former, { noQueue: true })
    expect(sent(former.event(LEAVING, 3))).toEqual(['cancel'])
    expect(kinds(former.grant(tried, 4))).toEqual(['completed'])
  })
})

describe('a request below a lock', () => {
  function below(): { former: Bench; next: Bench; top: number; waiting: LockCall } {
    const { former, next } = pair()
    const top = former.request(1)
    former.grant(top, 2)
    return { former, next, top: top.lock, waiting: ask(former, { parent: top.lock }) }
  }

  test('is made again before a later unlock of the tree', () => {
    const { former, next, top } = below()
    former.disconnect(10)
    former.put({ kind: 'unlock', call: former.machine.nextNumber(), lock: top, subtree: 'with' })
    expect(sent(move(former, next, [top]))).toEqual(['continue', 'request', 'unlock', 'give-up'])
  })

  test('is not made again when that lock is lost', () => {
    const { former, next } = below()
    former.disconnect(10)
    expect(sent(move(former, next))).not.toContain('request')
  })

  test('is not made again after its unlock, which may have written a value', () => {
    const { former, next, top, waiting } = below()
    former.put({ kind: 'unlock', call: former.machine.nextNumber(), lock: waiting.lock })
    former.disconnect(10)
    expect(sent(move(former, next, [top]))).not.toContain('request')
  })
})
