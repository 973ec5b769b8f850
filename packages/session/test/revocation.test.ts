/** The node frees revoked locks when it reads `give-up`. Whatever it tells before that, the program must not have them. */
import { expect, test } from 'vitest'
import type { SessionOutput } from '../src/index.ts'
import type { LockListener } from '../src/internal.ts'
import type { SessionEvent } from '../src/model/messages.ts'
import { type Bench, kinds, readyBench } from './session-bench.ts'

const TERMS = { noQueue: false, useValue: false }
const resource = { space: 'a', name: 'b' }

function hold(session: Bench, parentNumber?: number): number {
  const lock = session.machine.nextNumber()
  session.machine.hold(lock, { parentNumber } as LockListener)
  return lock
}

const revoking = (...locks: number[]): SessionEvent => ({ kind: 'revoking', locks, detail: '' })

function lostIn(outputs: readonly SessionOutput[]): readonly number[] {
  return outputs.flatMap((output) => (output.kind === 'lost' ? [output.lock] : []))
}

test('a revoked session confirms its end, because a broken connection proves nothing to the node', () => {
  const session = readyBench()
  hold(session)
  const outputs = session.event({ kind: 'closed', reason: 'revoked' }, 2)
  expect(kinds(outputs)).toEqual(['send close', 'lost', 'ended'])
})

test('a waiting request ends at once, so that its late grant finds nobody', () => {
  const session = readyBench()
  const request = session.request(1)
  expect(session.event(revoking(request.lock), 2)).toMatchObject([
    { kind: 'completed', completion: { outcome: 'lost' } },
    { kind: 'send', call: { kind: 'give-up' } },
  ])
  expect(session.grant(request, 3)).toEqual([])
})

test('locks below a revoked one are lost with it', () => {
  const session = readyBench()
  const parent = hold(session)
  const child = hold(session, parent)
  const grandchild = hold(session, child)
  expect(lostIn(session.event(revoking(parent), 31)).toSorted()).toEqual([
    parent,
    child,
    grandchild,
  ])
})

test.each([
  ['a conversion', (lock) => ({ kind: 'convert', lock, mode: 'EX', queueFair: false, ...TERMS })],
  ['an unlock that writes', (lock) => ({ kind: 'unlock', lock, value: Uint8Array.of(1) })],
  [
    'a request for a child',
    (parent) => ({
      kind: 'request',
      lock: 90,
      parent,
      resource,
      mode: 'EX',
      notify: false,
      ...TERMS,
    }),
  ],
])('while work still runs under a revoked lock, %s ends as lost', (_, callOn) => {
  const session = readyBench()
  const lock = session.machine.nextNumber()
  session.machine.hold(lock, { isInUse: true } as LockListener)
  expect(kinds(session.event(revoking(lock), 2))).toEqual(['lost'])
  expect(session.put({ ...callOn(lock), call: 91 })).toMatchObject([
    { kind: 'completed', completion: { outcome: 'lost' } },
  ])
})
