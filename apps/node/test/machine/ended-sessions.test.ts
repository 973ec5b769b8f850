import { expect, test } from 'vitest'
import { Sessions } from '../../src/machine/sessions/sessions.ts'

test('the node forgets the programs of ended sessions, unless their locks are left', () => {
  const sessions = new Sessions(10_000, (session) => session === 1)
  const all = Array.from({ length: 1_000 }, (_, at) => at + 1)
  for (const session of all) {
    sessions.open({ session, program: { name: `job-${session}` }, isEmbedded: false }, 0)
    sessions.end(session)
  }
  expect(sessions.programOf(1)).toEqual({ name: 'job-1' })
  expect(all.filter((session) => sessions.programOf(session)).length).toBeLessThan(200)
})
