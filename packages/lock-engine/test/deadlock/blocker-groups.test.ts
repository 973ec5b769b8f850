/** Many calls on one name. Each answer is bounded, and still no cycle stays hidden. */
import { describe, expect, test } from 'vitest'
import { outcomes, World } from '../harness/world.ts'
import { Parties } from './parties.ts'

// The numbers make each round of questions end at another place.
test.each([128, 192, 256])('a cycle through one of %s parties in the way is found', (count) => {
  const parties = new Parties({ nodes: 6 })
  for (let session = 1; session <= count; session += 1) {
    parties.request(`2/${session}`, '2/x', 'PR')
  }
  parties.request('1/1', '1/y', 'EX')
  parties.request('1/1', '2/x', 'EX')
  parties.world.pass(300)
  parties.request('2/1', '1/y', 'EX')
  parties.world.pass(120_000)
  expect(parties.victims.length).toBe(1)
  expect(parties.onCycles().size).toBe(0)
})

/** A cycle of two calls that are due half a second apart, among others that wait on no cycle and in no order. */
function victimsBesideCrowd(waitsPerBatchMax: number): number {
  const parties = new Parties({ nodes: 2, search: { waitsPerBatchMax, pauseMs: 100 } })
  const blockerGroup = (node: number): void => {
    for (let session = 1; session <= 7; session += 1) {
      parties.request(`${node}/${session}`, `${node}/busy`, 'EX', { anyOrder: true })
    }
  }
  for (const node of [1, 2]) parties.request(`${node}/900`, `${node}/busy`, 'EX')
  parties.request('1/100', '1/a', 'EX')
  parties.request('2/100', '2/b', 'EX')
  blockerGroup(1)
  parties.request('1/100', '2/b', 'EX')
  parties.world.pass(500)
  blockerGroup(2)
  parties.request('2/100', '1/a', 'EX')
  parties.world.pass(60_000)
  return parties.victims.length
}

test.each([40, 16, 8])(
  'a batch of %s calls has room for what the first ones lead to',
  (waitsPerBatchMax) => {
    expect(victimsBesideCrowd(waitsPerBatchMax)).toBe(1)
  },
)

describe('calls queued before a call', () => {
  test('are told by a few for each, however many there are', () => {
    let [waits, told] = [0, 0]
    const world = new World({
      nodes: 2,
      onSend: (_from, _to, message) => {
        const answer = message as { kind: string; waits: { by: number[] }[] }
        if (answer.kind !== 'deadlock-told') return
        waits += answer.waits.length
        for (const { by } of answer.waits) told += by.length
      },
    })
    const session = world.session(2)
    for (let count = 0; count <= 300; count += 1) {
      world.request(session, 'hot', 'EX', { owner: `${count}` })
    }
    world.cluster.pass(2_500)
    expect(waits).toBe(300)
    expect(told / waits).toBeLessThan(20)
  })

  test('may be granted between two turns in which the search reads their queue', () => {
    for (let turns = 1; turns <= 8; turns += 1) {
      const world = new World()
      const session = world.session(1)
      const writer = world.request(session, 'hot', 'EX')
      const readers = Array.from({ length: 1_200 }, () =>
        world.request(session, 'hot', 'PR', { owner: 'reader' }),
      )
      for (let turn = 0; turn < turns; turn += 1) {
        world.cluster.now += 1_000
        world.cluster.goOn(session.process)
      }
      world.unlock(writer)
      world.pass(1_000)
      expect(new Set(readers.flatMap(outcomes))).toEqual(new Set(['granted PR']))
    }
  })

  // The cycle goes by the order of the queue alone. When the calls between are not looked at, no way leads by them.
  test.each([false, true])(
    'are on a cycle however far ahead, also when those between do not count: %s',
    (noDeadlockWait) => {
      const world = new World()
      const session = world.session(1)
      world.request(session, 'hot', 'EX')
      world.request(session, 'other', 'EX', { owner: 'last' })
      const ahead = world.request(session, 'hot', 'EX', { owner: 'first' })
      for (let count = 0; count < 100; count += 1) {
        world.request(session, 'hot', 'EX', { noDeadlockWait, noDeadlockBlock: noDeadlockWait })
      }
      const behind = world.request(session, 'hot', 'EX', { owner: 'last', priority: 1 })
      const cross = world.request(session, 'other', 'EX', { owner: 'first' })
      world.cluster.pass(60_000)
      expect([outcomes(ahead), outcomes(behind), outcomes(cross)]).toEqual([[], ['deadlock'], []])
    },
  )
})

test('a request that is alone closes a cycle between two calls of one session, also behind its like', () => {
  const world = new World()
  const [session, other] = [world.session(1), world.session(1)]
  world.hold(other, 'hot', 'EX', { alone: true })
  world.request(other, 'hot', 'EX', { alone: true })
  const first = world.request(session, 'hot', 'PR', { alone: false })
  const between = world.request(other, 'hot', 'EX', { alone: true })
  const second = world.request(session, 'hot', 'PR', { alone: false })
  world.pass(5_000)
  expect([first, between, second].flatMap(outcomes)).toEqual(['deadlock'])
})
