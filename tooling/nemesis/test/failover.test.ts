import { describe, expect, test } from 'vitest'
import { formatVerdict, judgeFailover, TITLES } from '../src/failover/verdict.ts'
import { type MadeUpUse, use } from './checkers/made-up.ts'

function verdictOf(second: Partial<MadeUpUse>, isWitnessed = false, played = {}) {
  const history = [
    ...use({ client: 'r11', token: 1, held: [0, 100], toldLost: { at: 101, turns: [] } }),
    ...use({ client: 'r21', token: 2, held: [200, 300], ...second }),
  ]
  return judgeFailover({ name: 'all witness a join', isWitnessed }, played, history)
}

describe('the trial async-failover', () => {
  test('lets a failover cost time and locks', () => {
    expect(verdictOf({})).toMatchObject({ failures: [], lostLocks: 1, pauseMs: 200 })
  })

  test.each([
    ['one-holder', verdictOf({ held: [50, 300] })],
    ['tokens-rise', verdictOf({ token: 1 })],
    ['cost locks', verdictOf({}, true)],
    ['no write', verdictOf({}, false, { error: 'the standby has missed no write. '.repeat(9) })],
  ])('reports "%s" in 80 columns', (words, verdict) => {
    expect(verdict.failures).toEqual([expect.stringContaining(words)])
    expect(`${TITLES}\n${formatVerdict(10, verdict)}`).not.toMatch(/.{81}/)
  })
})
