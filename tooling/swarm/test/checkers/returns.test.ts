import { expect, test } from 'vitest'
import { Returns } from '../../src/checkers/returns.ts'

const back = { call: { kind: 'open-space', space: 'a', again: true } }
const opened = { event: { kind: 'space', space: 'a', outcome: 'opened' } }
const leave = { call: { kind: 'leave-space', space: 'a' } }
const close = { call: { kind: 'close' } }
const closed = (reason: string) => ({ event: { kind: 'closed', reason } })

test.each([
  ['leaves before the answer', [back, leave], true],
  ['closes before the answer', [back, close], true],
  ['expires before the answer', [back, closed('session-expired')], true],
  ['leaves after the answer', [back, opened, leave, close], false],
  ['is refused', [back, closed('refused'), close], false],
  ['has not moved', [{ call: { kind: 'open-space', space: 'a' } }, leave], false],
])('a session that %s', (_, steps, isGivenUp) => {
  const returns = new Returns()
  for (const step of steps) returns['call' in step ? 'onCall' : 'onEvent']({ session: 1, ...step })
  expect(returns.isOneGivenUp).toBe(isGivenUp)
})
