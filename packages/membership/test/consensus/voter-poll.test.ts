import { expect, it } from 'vitest'
import { hasAnsweredPoll, notePoll } from '../../src/by-voters/voter-poll.ts'
import type { Leadership, VoterState } from '../../src/by-voters/voter-state.ts'
import type { MembershipMessage } from '../../src/model/messages.ts'
import { viewOf } from '../world/lone-voter.ts'

const view = viewOf(5)

/** The leader `a` has begun a poll at time 0, and `b` has answered it. */
function answeredPoll() {
  const leadership = { kind: 'leader' } as Leadership
  const parts = { timing: view.timing, timers: new Map(), memory: { storageId: 'disk-a' } }
  const state = { ...parts, self: { incarnation: 'a-1' }, role: { current: leadership } }
  const at = (now: number) => ({ ...state, now }) as unknown as VoterState
  const isAnswered = (now: number, next = view): boolean =>
    hasAnsweredPoll(at(now), leadership, next)
  expect(isAnswered(0)).toBe(false)
  const answer = { kind: 'heard', storageId: 'disk-b', polled: leadership.poll?.nonce }
  notePoll(at(1), answer as MembershipMessage)
  return isAnswered
}

it('an answer to the poll counts only until its sender could be suspected', () => {
  const isAnswered = answeredPoll()
  expect([isAnswered(1499), isAnswered(1500)]).toEqual([true, false])
})

it('an answer does not count for voters that the leader chooses later', () => {
  const isAnswered = answeredPoll()
  const fewer = { ...view, voters: view.voters.filter(({ node }) => node === 'b') }
  expect([isAnswered(2), isAnswered(3, fewer)]).toEqual([true, false])
})
