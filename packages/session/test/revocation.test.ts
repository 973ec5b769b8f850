/** The node frees revoked locks when it reads `give-up`. Whatever it tells before that, the program must not have them. */
import { expect, test } from 'vitest'
import type { LockListener, SessionOutput } from '../src/index.ts'
import type { LockCall, SessionEvent } from '../src/messages.ts'
import { type Bench, kinds, readyBench } from './session-bench.ts'

function sessions(): readonly [Bench, Bench] {
  const survival = { ticket: 'a-ticket-of-this-test', outliveMs: 1_000 }
  const options = { survival, numbers: { last: 0 } }
  return [readyBench(undefined, options), readyBench(undefined, options)]
}

function hold(session: Bench, parentNumber?: number): number {
  const lock = session.machine.nextNumber()
  session.machine.hold(lock, { parentNumber } as LockListener)
  return lock
}

const revoking = (...locks: number[]): SessionEvent => ({ kind: 'revoking', locks, detail: '' })
const inherited = (lock: number): SessionEvent => ({ kind: 'inherited', lock, mode: 'EX' })

function lostIn(outputs: readonly SessionOutput[]): readonly number[] {
  return outputs.flatMap((output) => (output.kind === 'lost' ? [output.lock] : []))
}

test('a revoked session confirms its end, because a broken connection proves nothing to the node', () => {
  const [session] = sessions()
  hold(session)
  const outputs = session.event({ kind: 'closed', reason: 'revoked' }, 2)
  expect(kinds(outputs)).toEqual(['send close', 'lost', 'ended'])
})

test('a waiting request ends at once, so that its late grant finds nobody', () => {
  const [session] = sessions()
  const request = session.request(1)
  expect(session.event(revoking(request.lock), 2)).toMatchObject([
    { kind: 'completed', completion: { outcome: 'lost' } },
    { kind: 'send', call: { kind: 'give-up' } },
  ])
  expect(session.grant(request, 3)).toEqual([])
})

test('a lock with a conversion under way is given back when it comes to the next session', () => {
  const [former, next] = sessions()
  const lock = hold(former)
  const terms = { mode: 'PR', noQueue: false, queueFair: false, useValue: false } as const
  former.put({ kind: 'convert', call: former.machine.nextNumber(), lock, ...terms } as LockCall)
  former.event(revoking(lock), 4)
  former.disconnect(10)
  next.continue(former, 20)
  expect(kinds(next.event(inherited(lock), 30))).toEqual(['send give-up'])
})

test('locks below a revoked one are lost with it, also those that the former session still has', () => {
  const [former, next] = sessions()
  const parent = hold(former)
  const child = hold(former, parent)
  const grandchild = hold(former, child)
  former.disconnect(10)
  next.continue(former, 20)
  next.event(inherited(parent), 30)
  expect(lostIn(next.event(revoking(parent), 31)).toSorted()).toEqual([parent, child, grandchild])
  expect(kinds(next.event(inherited(child), 32))).toEqual(['send give-up'])
})

function backUp(first: Bench, second: Bench, lock: number): void {
  second.machine.handle({ kind: 'back-up', former: first.machine.former, locks: [lock] }, 5)
  second.machine.drain()
}

test('a second session ends when a backup on its way is revoked, so that it cannot go on with that one', () => {
  const [first, second] = sessions()
  const lock = hold(first)
  backUp(first, second, lock)
  second.event(revoking(lock), 6)
  first.disconnect(7)
  second.continue(first, 8)
  // The node has sent this before it read the answer, and has freed the backup since.
  expect(kinds(second.event(inherited(lock), 9))).toEqual([])
  expect(second.machine.ended?.reason).toBe('revoked')
})

test('the first session hears of the end of a backup that is revoked during its unlock', () => {
  const [first, second] = sessions()
  const lock = hold(first)
  backUp(first, second, lock)
  second.event(inherited(lock), 6)
  second.machine.handle({ kind: 'drop-backups', locks: [lock], isLost: false }, 7)
  expect(kinds(second.event(revoking(lock), 8))).toContain('no-backups')
})
