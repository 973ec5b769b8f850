import { expect, it } from 'vitest'
import { hasAnsweredPoll, noteDisk } from '../../src/by-voters/voter-poll.ts'
import type { Leadership, VoterState } from '../../src/by-voters/voter-state.ts'
import { viewOf } from '../world/lone-voter.ts'

it('an answer to the roll call counts only until its sender could be suspected', () => {
  const view = viewOf(5)
  const leadership = { kind: 'leader' } as Leadership
  const parts = { timing: view.timing, timers: new Map(), memory: { storageId: 'disk-a' } }
  const at = (now: number) =>
    ({ ...parts, role: { current: leadership }, now }) as unknown as VoterState
  const isAnswered = (now: number): boolean => hasAnsweredPoll(at(now), leadership, view)
  expect(isAnswered(0)).toBe(false)
  noteDisk(at(1), 'disk-b')
  expect([1499, 1500].map(isAnswered)).toEqual([true, false])
})
