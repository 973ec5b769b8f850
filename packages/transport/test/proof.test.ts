import { expect, it, vi } from 'vitest'
import { answerChallenge, Challenges } from '../src/sockets/proof.ts'

const clock = vi.hoisted(() => ({ ms: 0 }))
vi.mock('@holdfast/transport/timers', async (original) => ({
  ...(await original<object>()),
  performance: { now: () => clock.ms },
}))

const tokens = { client: 'the-token-of-all-clients' }

/** A listener's challenges, and what they make of an answer. */
function listener() {
  const challenges = new Challenges(3_000)
  return {
    ask: () => answerChallenge(challenges.issue(), tokens.client)?.authorization ?? '',
    judge: (authorization: string) => challenges.answer(authorization, [tokens.client]),
  }
}
const right = { proof: expect.any(String), token: expect.any(String) }

it('an answer may come on another connection, once, and never later again', () => {
  const { ask, judge } = listener()
  const [first, second] = [ask(), ask()]
  expect(judge(first)).toEqual(right)
  clock.ms += 3_000
  expect(judge(second)).toEqual(right)
  expect(judge(first)).toBe('wrong')
  clock.ms += 1
  // This answer makes the listener forget the used challenges.
  expect(judge(ask())).toEqual(right)
  expect(judge(first)).toBe('stale')
})

it('a challenge of another listener, or with a changed end, lets nobody in', () => {
  const { ask, judge } = listener()
  expect(judge(listener().ask())).toBe('stale')
  const challenge = ask().split(' ')[3]
  for (const changed of [`9${challenge}`, `0${challenge}`, `${challenge}.`, 'NaN', '']) {
    const answer = answerChallenge(`Holdfast ${changed}`, tokens.client)
    expect(judge(answer?.authorization ?? '')).toBe('stale')
  }
})

it('a dialer of 0.1.0, which answers without the challenge, is told apart', () => {
  const { ask, judge } = listener()
  expect(judge(ask().replace(/ \S+$/, ''))).toBe('old')
})
