/** What a node says of a backlog. */
import { expect, test } from 'vitest'
import { OwnRoom } from '../../src/machine/reservations/own-room.ts'
import { Quota } from '../../src/machine/reservations/quota.ts'

test('only a long transfer reports its progress', () => {
  const facts = []
  const room = new OwnRoom(Infinity, { observe: (fact) => facts.push(fact) })
  for (const [part, now] of [
    [0.5, 0],
    [1, 1_000],
    [0.1, 5_000],
    [0.2, 6_000],
    [0.4, 7_000],
  ])
    room.onProgress(['n2'], part, now)
  expect(facts).toEqual([{ kind: 'catching-up', from: ['n2'], percent: 40 }])
})

test('a member whose memory is short has no room, and the refusal names it', () => {
  const room = new OwnRoom(2 ** 30, {})
  const item = { id: 'r.1', text: '{}', forMs: 1, mayReappear: false }
  const refusal = () =>
    new Quota().refusal(item, { memory: room.memory, node: 'n3', capacity: 1e6 })
  expect(refusal()).toBeUndefined()
  room.isShort = true
  expect(refusal()).toMatch(/tickets, markers and persistent locks: the memory of node n3 is short/)
})
