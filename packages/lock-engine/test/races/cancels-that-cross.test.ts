/** A cancel that crosses the grant of its call says nothing to the next call of the lock. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

const all = [1, 2, 3, 4]
const name = nameIndexedBy([all, 3], [[2, 3, 4], 3])

/** Node 4 has a second conversion under way, while the time limit of its first crosses the grant. */
function prepared(options: object = {}): { race: Race; second: number } {
  const race = new Race({ nodes: all, name })
  race.hold(1, 1, 'NL')
  race.request(3, 1, 'PR')
  race.request(4, 1, 'NL', options)
  race.settle()
  const first = race.convert(4, 1, 'EX', { timeoutMs: 100 })
  race.settle()
  race.unlock(3, 1)
  race.settle('1>4', '4>1')
  race.request(3, 2, 'PR')
  race.settle('1>4', '4>1')
  race.cluster.now += 100
  race.cluster.give(race.node(4), { kind: 'tick' })
  race.cluster.deliver('1>4', 1)
  expect(race.outcome(first)).toBe('granted')
  race.convert(4, 1, 'PR')
  const second = race.convert(4, 1, 'EX')
  return { race, second }
}

test('a call without a time limit does not end timed-out', () => {
  const { race, second } = prepared()
  race.change({ members: all, moves: [[1, 2]] })
  expect(race.outcome(second)).toBe(undefined)
})

test('a cancel of the second call cancels it', () => {
  const { race, second } = prepared()
  const cancel = race.cancel(4, 1)
  race.settle()
  expect([race.outcome(cancel), race.outcome(second)]).toEqual(['cancelled', 'cancelled'])
})

test('what an orphan waits for is withdrawn for good', () => {
  const { race } = prepared({ persistent: true })
  race.close(4)
  race.settle()
  race.release(3, 2)
  expect(race.copies()).toEqual(['1: 1 NL granted', '1: 4 PR granted'])
  race.change({ members: all, moves: [[1, 2]] })
  expect(race.copies().filter((line) => line.startsWith('2: 4 '))).toEqual(['2: 4 PR granted'])
})

test('a cancel call that crossed the grant is not carried out on the next call', () => {
  const race = new Race({ nodes: all, name })
  race.hold(1, 1, 'NL')
  race.request(3, 1, 'PR')
  race.request(4, 1, 'NL')
  race.settle()
  race.convert(4, 1, 'EX')
  race.settle()
  race.unlock(3, 1)
  race.settle('1>4', '4>1')
  race.request(3, 2, 'PR')
  race.settle('1>4', '4>1')
  race.cancel(4, 1)
  race.cluster.deliver('1>4', 1)
  race.convert(4, 1, 'PR')
  const second = race.convert(4, 1, 'EX')
  race.change({ members: all, moves: [[1, 2]] })
  expect(race.outcome(second)).toBe(undefined)
})

test('a cancel that joins the end of a time limit has nothing to cancel: the call timed out', () => {
  const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 1]) })
  race.hold(1, 1, 'EX')
  const waiter = race.request(2, 1, 'EX', { timeoutMs: 100 })
  race.settle()
  race.cluster.now += 100
  race.cluster.give(race.node(2), { kind: 'tick' })
  const cancel = race.cancel(2, 1)
  race.settle()
  expect([race.outcome(waiter), race.outcome(cancel)]).toEqual(['timed-out', 'nothing-to-cancel'])
})
