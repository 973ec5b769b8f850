import { expect, it } from 'vitest'
import { explainBusy } from '../../src/session/who-has.ts'

it('a time-out asks a silent node all its questions at once, so that their waits do not add up', async () => {
  const asked: string[] = []
  const ask = ({ what }) => new Promise(() => asked.push(what))
  const host = { note: ({ begin }) => begin() }
  const session = { status: () => ask({ what: 'status' }), page: ask, host }
  const blocked = { session, resource: { space: 's', name: 'a' }, mode: 'EX' }
  const ending = new Promise((resolve) => explainBusy('timed-out', blocked, resolve))
  expect(asked).toEqual(['status', 'locks'])
  expect((await ending)().name).toBe('LockTimeoutError')
})
