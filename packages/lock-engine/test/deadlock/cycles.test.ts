import { describe, expect, test } from 'vitest'
import { findCycles, type ReadWait } from '../../src/deadlock/cycles.ts'
import { toEnd } from './to-end.ts'

let numbers = 0

/** A party after a `<` is in the way by its place in a queue only. */
function waitOf(party: string, others: readonly string[], priority = 128): ReadWait {
  numbers += 1
  const lock = { holder: 1, lock: numbers, version: 1, words: '' }
  const blockers = others.map((other) => {
    return { ...lock, party: other.replace('<', ''), held: !other.startsWith('<') }
  })
  return {
    wait: { ...lock, party, priority, waitedMs: 0, isDue: true },
    master: 1,
    since: 0,
    blockers,
  }
}

function partiesOf(reads: readonly ReadWait[]): readonly (readonly string[])[] {
  return toEnd(findCycles(reads)).map(({ cycle }) => cycle.map(({ read }) => read.wait.party))
}

describe('cycles among parties', () => {
  test('are none in a chain, nor from a party to itself, nor through one that does not wait', () => {
    expect(partiesOf([waitOf('a', ['a', 'b']), waitOf('b', ['c', 'b'])])).toEqual([])
  })

  test('are not made of a wait for the own party on a cycle that others make', () => {
    const own = waitOf('a', ['a'], 1)
    expect(partiesOf([own, waitOf('a', ['b']), waitOf('b', ['a'])])).toEqual([['b', 'a']])
  })

  test('are the shortest through the call that loses first', () => {
    const reads = [
      waitOf('a', ['b']),
      waitOf('b', ['c', 'd']),
      waitOf('c', ['d']),
      waitOf('d', ['a', 'b'], 1),
    ]
    expect(partiesOf(reads)).toEqual([['d', 'b']])
  })

  test('go through that call, not only through its party', () => {
    const reads = [
      waitOf('a', ['b']),
      waitOf('a', ['c'], 1),
      waitOf('c', ['b']),
      waitOf('b', ['a']),
    ]
    expect(partiesOf(reads)).toEqual([['a', 'c', 'b']])
  })

  test('are one for each set that has no party in common', () => {
    const reads = ['ab', 'ba', 'cd', 'dc', 'bc'].map(([from = '', to = '']) => waitOf(from, [to]))
    expect(partiesOf(reads).map((cycle) => [...cycle].sort().join(''))).toEqual(['cd', 'ab'])
  })

  test('over held locks come first, so a party that only stands in a queue is spared', () => {
    const deadlock = [waitOf('a', ['b']), waitOf('b', ['a', '<c'])]
    expect(partiesOf([...deadlock, waitOf('c', ['a'], 1)])).toEqual([['b', 'a']])
  })

  test('rest on the held lock that lets a party lose, also when that lock is not on the cycle', () => {
    // The lock of b may be gone by now. Then b only stands in a queue, and must not lose.
    const ring = [waitOf('a', ['c']), waitOf('b', ['a', '<d'], 1), waitOf('c', ['<b'])]
    const [found] = toEnd(findCycles([...ring, waitOf('d', ['<e']), waitOf('e', ['b'])]))
    const edges = found?.evidence.map(({ read, blocker }) => read.wait.party + blocker.party)
    expect(edges).toEqual(['ba', 'ac', 'cb', 'eb'])
  })

  test('by the order of a queue spare a party that holds nothing the others wait for', () => {
    // a waits for what c holds, b for what a holds. c only stands behind b, so b
    // holds nothing that counts.
    const reads = [waitOf('a', ['c']), waitOf('b', ['a'], 1), waitOf('c', ['<b'])]
    expect(partiesOf(reads)).toEqual([['c', 'b', 'a']])
  })

  test('by the order of queues alone are found too', () => {
    expect(partiesOf([waitOf('a', ['<b']), waitOf('b', ['<a'], 1)])).toEqual([['b', 'a']])
  })

  test('through a crowd lead from a waiting party to a holder, and not to itself', () => {
    const blockerGroup = { ...waitOf('*1/0', ['a', 'b', 'c']) }
    const waits = [waitOf('a', ['*1/0']), waitOf('b', ['a'])]
    expect(partiesOf([blockerGroup, ...waits])).toEqual([['b', 'a']])
    expect(partiesOf([blockerGroup, waitOf('a', ['*1/0'])])).toEqual([])
  })

  test('of any length are found without recursion', () => {
    const parties = Array.from({ length: 50_000 }, (_, index) => String(index))
    const chain = parties.slice(1).map((party, index) => waitOf(String(index), [party]))
    expect(partiesOf(chain)).toEqual([])
    const last = waitOf('49999', ['0'])
    expect(partiesOf([...chain, last])[0]?.length).toBe(50_000)
  })
})
