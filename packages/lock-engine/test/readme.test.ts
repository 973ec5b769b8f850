import { expect, test } from 'vitest'
import { outputs } from '../examples/alone.ts'

test('the example hands a lock from one session to the next', () => {
  expect(outputs.filter(({ kind }) => kind === 'event')).toMatchObject([
    { session: 1, event: { outcome: 'granted', mode: 'EX' } },
    { session: 1, event: { kind: 'blocking', mode: 'EX' } },
    { session: 1, event: { outcome: 'unlocked' } },
    { session: 2, event: { outcome: 'granted', mode: 'EX' } },
  ])
})
