import { expect, test } from 'vitest'
import { healthOf } from '../src/queries/health.ts'

const member = { node: 'n1', id: 1, joined: 1, address: '', votes: 1, state: 'member' }
const well = { node: 'n1', state: 'member', epoch: 1, active: true, members: [member] }

test.each([
  [{}, [], 'member'],
  [
    { impaired: [{ node: 'n1', what: 'disk', why: 'cannot write', help: 'repair it' }] },
    ['n1 cannot write. To help: repair it.'],
    'member, impaired',
  ],
  [{ store: { name: 's', writeAgeMs: 9_000 } }, ['No member writes to the store.'], 'member'],
])('the banner for %j', (facts, warnings, state) => {
  expect(healthOf({ ...well, ...facts })).toMatchObject({ warnings, members: [{ state }] })
})
