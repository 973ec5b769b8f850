import { describe, expect, test } from 'vitest'
import type { WaitFact } from '../../src/base/facts.ts'
import { createDeadlocks } from '../../src/checkers/deadlocks.ts'
import { process } from './made-up.ts'

const n1 = process('n1')

/** Session `from` of n1 waits with lock 1, call 1, for a lock of session `to`. */
function wait(from: number, to: number, held = true): WaitFact {
  const [party, other] = [`${n1.incarnation}/${from}`, `${n1.incarnation}/${to}`]
  const blocker = { key: `${other}/2`, party: other, state: 'granted EX', held, certain: true }
  return { key: `${party}/1`, call: 1, party, searched: true, blockers: [blocker] }
}

function lost(session: number, reason: string, at = 200) {
  const outcome = 'deadlock' as const
  const event = { kind: 'completion', call: 1, lock: 1, outcome, reason } as const
  return { at, process: n1, session, event }
}

const words = 'n1/1 waits for EX on a/r, which n1/2 holds in EX'

describe('deadlocks', () => {
  test('a victim that was on a cycle is right', () => {
    const checker = createDeadlocks({ calm: false })
    checker.onWaits?.({ at: 100, process: n1, waits: [wait(1, 2), wait(2, 1)] })
    checker.onEvent?.(lost(1, words))
  })

  test('so is one whose call a master that is cut off still has behind another lock', () => {
    const checker = createDeadlocks({ calm: false })
    checker.onWaits?.({ at: 90, process: process('n3'), waits: [wait(1, 7)] })
    checker.onWaits?.({ at: 100, process: n1, waits: [wait(1, 2), wait(2, 1)] })
    expect(() => checker.onEvent?.(lost(1, words))).not.toThrow()
  })

  test('one whose cycle never was whole at one moment is a phantom', () => {
    const checker = createDeadlocks({ calm: false })
    checker.onWaits?.({ at: 100, process: n1, waits: [wait(1, 2)] })
    checker.onWaits?.({ at: 101, process: n1, waits: [wait(2, 1)] })
    expect(() => checker.onEvent?.(lost(1, words))).toThrow(/never was/)
  })

  test('a second victim of one cycle is one too many', () => {
    const checker = createDeadlocks({ calm: false })
    checker.onWaits?.({ at: 100, process: n1, waits: [wait(1, 2), wait(2, 1)] })
    checker.onDenial?.({ at: 110, words })
    checker.onDenial?.({ at: 120, words: `${words} too` })
    checker.onEvent?.(lost(1, words))
    expect(() => checker.onEvent?.(lost(2, `${words} too`))).toThrow(/another victim had broken/)
  })

  test('a victim that only stands in a queue before a deadlock of others is wrong', () => {
    const checker = createDeadlocks({ calm: false })
    const before = { ...wait(2, 3, false), key: `${n1.incarnation}/2/9`, call: 2 }
    const waits = [wait(1, 2), wait(2, 1), before, wait(3, 1)]
    checker.onWaits?.({ at: 100, process: n1, waits })
    expect(() => checker.onEvent?.(lost(3, words))).toThrow(/of others/)
    checker.onEvent?.(lost(2, words))
  })

  test.each([
    ['one program', 1, true],
    ['two starts of a program', 2, false],
  ])('a wait between joint sessions of %s', (_, pid, isRight) => {
    const checker = createDeadlocks({ calm: false })
    for (const session of [1, 2]) {
      const fact = { at: 0, process: n1, session }
      const call = { kind: 'introduce', name: 'p1', pid: session === 1 ? 1 : pid }
      checker.onCall?.({ ...fact, call })
      checker.onCall?.({ ...fact, call: { kind: 'ping', isJoint: true } })
    }
    checker.onWaits?.({ at: 100, process: n1, waits: [wait(1, 2)] })
    const deny = () => checker.onEvent?.(lost(1, words.replaceAll(/n1\/\d/g, 'program 1a')))
    if (isRight) expect(deny).not.toThrow()
    else expect(deny).toThrow(/never was/)
  })

  test('a cycle that lasts in a calm world is a violation, in another one it is none', () => {
    const waits = [wait(1, 2), wait(2, 1)]
    for (const calm of [false, true]) {
      const checker = createDeadlocks({ calm })
      checker.onWaits?.({ at: 100, process: n1, waits })
      const later = () => checker.onWaits?.({ at: 10_000, process: n1, waits })
      if (calm) expect(later).toThrow(/nobody breaks/)
      else later()
    }
  })
})
