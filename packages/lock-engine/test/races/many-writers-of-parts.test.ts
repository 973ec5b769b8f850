/** More writers of parts than an old master names: none of them is lost. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

test.each([63, 64, 65])(
  'the value stays valid when the master leaves beside %d writers',
  (count) => {
    const race = new Race({ nodes: [1, 2, 3], name: nameIndexedBy([[1, 2, 3], 1], [[2, 3], 3]) })
    race.hold(1, 1, 'EX')
    race.convert(1, 1, 'NL', { writes: 'x' })
    race.settle()
    for (let lock = 1; lock <= count; lock += 1) {
      race.request(2, lock, 'PW', { range: { start: BigInt(lock), end: BigInt(lock) } })
    }
    race.settle()
    race.change({ members: [1, 2, 3], leaving: [1] })
    expect(race.read(3, 1, 'CR')).toEqual({ text: 'x', valid: true })
  },
)
