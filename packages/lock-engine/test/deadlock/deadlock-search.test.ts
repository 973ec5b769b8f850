import { describe, expect, test } from 'vitest'
import type { DeadlockMessage } from '../../src/protocol/deadlock-messages.ts'
import type { Held } from '../harness/world.ts'
import { Parties, type PartiesOptions } from './parties.ts'

/** Long enough for a call to be due and for a search with delays of at most 10 ms. */
const enough = 1_500

function on(nodes: number, options: Partial<PartiesOptions> = {}): Parties {
  return new Parties({ nodes, ...options })
}

/** Runs `act` when the first message of that kind arrives, before it is read. */
function onFirst(kind: DeadlockMessage['kind'], act: () => void): Partial<PartiesOptions> {
  let isDone = false
  return {
    onArrival: (message) => {
      if (message.kind !== kind || isDone) return
      isDone = true
      act()
    },
  }
}

describe('a ring', () => {
  for (const size of [2, 3, 4, 5, 6]) {
    for (const nodes of [1, 2, 3, 5]) {
      test(`of ${size} parties on ${nodes} nodes: who waits for the shortest time loses`, () => {
        const parties = on(nodes)
        const waits = parties.ring(size)
        parties.world.pass(3 * enough)
        expect(parties.victims).toEqual([waits.at(-1)])
        expect(parties.onCycles().size).toBe(0)
      })
    }
  }

  test('says the cycle in words, from the call that lost', () => {
    const parties = on(2)
    parties.ring(2)
    parties.world.pass(enough)
    expect(parties.victims[0]?.completions[0]?.reason?.split('; ')).toEqual([
      'n2/2 waits for EX on test/1/r0, which n1/1 holds in EX',
      'n1/1 waits for EX on test/1/r1, which n2/2 holds in EX',
    ])
  })

  test('is not looked at before a call has waited for deadlockMs', () => {
    const parties = on(3)
    parties.ring(3)
    parties.world.pass(950)
    expect([parties.sent.length, parties.victims.length]).toEqual([0, 0])
    parties.world.pass(enough)
    expect(parties.victims.length).toBe(1)
  })

  test('that is open stays in peace, and is read once, however long it waits', () => {
    const parties = on(3)
    const waits = parties.ring(6)
    parties.world.cancel(waits[2] as Held)
    parties.world.pass(2 * enough)
    const [searches, messages] = [parties.batches.length, parties.sent.length]
    expect(searches).toBeGreaterThan(0)
    parties.world.pass(100 * enough)
    expect([parties.batches.length, parties.sent.length]).toEqual([searches, messages])
    expect(parties.victims).toEqual([])
    expect(parties.count('deadlock-check')).toBe(0)
  })

  test('that closes without a new wait is found when a call is due again', () => {
    const parties = on(2)
    parties.request('1/1', '1/a', 'PR')
    const conflicting = parties.request('2/2', '2/b', 'EX')
    parties.request('2/3', '1/a', 'EX')
    // 1/1 waits for b behind 2/3, which gets b when 2/2 goes.
    parties.request('2/3', '2/b', 'EX')
    parties.request('1/1', '2/b', 'EX')
    parties.world.pass(10)
    expect(parties.onCycles().size).toBeGreaterThan(0)
    parties.world.unlock(conflicting)
    parties.world.pass(2 * enough)
    expect(parties.onCycles().size).toBe(0)
  })

  test('loses the call of the lowest priority, whatever its age', () => {
    const parties = on(3)
    const waits = parties.ring(4, { priorities: [128, 7, 128, 8] })
    parties.world.pass(enough)
    expect(parties.victims).toEqual([waits[1]])
  })

  test('loses, among calls of one priority and age, that of the highest node and lock', () => {
    const parties = on(3)
    for (const name of ['1/a', '1/b']) parties.request(name === '1/a' ? '2/1' : '3/1', name, 'EX')
    // The request of node 2 gets the higher number, but the node counts first.
    parties.request('2/2', '1/c', 'NL')
    const highest = parties.request('3/1', '1/a', 'EX')
    parties.request('2/1', '1/b', 'EX')
    parties.world.pass(enough)
    expect(parties.victims).toEqual([highest])
  })
})

describe('several cycles', () => {
  /** S waits for x, which Q and R hold; both wait for S. */
  function twoThroughOne(parties: Parties, order: readonly ('s' | 'q' | 'r')[]): Held[] {
    for (const name of ['1/s1', '2/s2']) parties.request('1/1', name, 'EX')
    for (const session of ['2/1', '3/1']) parties.request(session, '3/x', 'PR')
    return order.map((who) => {
      parties.world.pass(50)
      if (who === 's') return parties.request('1/1', '3/x', 'EX')
      return who === 'q'
        ? parties.request('2/1', '1/s1', 'EX')
        : parties.request('3/1', '2/s2', 'EX')
    })
  }

  test('through one call cost one victim when it breaks them all', () => {
    const parties = on(3)
    const [, , shared] = twoThroughOne(parties, ['q', 'r', 's'])
    parties.world.pass(3 * enough)
    expect(parties.victims).toEqual([shared])
  })

  test('through one call that does not lose cost a victim each, in one batch', () => {
    const parties = on(3)
    const [, q, r] = twoThroughOne(parties, ['s', 'q', 'r'])
    parties.world.pass(3 * enough)
    expect(parties.victims).toEqual([r, q])
    expect(
      parties.batches.filter(({ victims }) => victims > 0).map((fact) => fact.victims),
    ).toEqual([2])
  })

  test('that have nothing in common lose one call each, in one round', () => {
    const parties = on(3)
    for (const [one, other] of [
      ['1/1', '2/1'],
      ['2/2', '3/2'],
    ] as const) {
      parties.request(one, `1/${one}`, 'EX')
      parties.request(other, `3/${other}`, 'EX')
      parties.request(one, `3/${other}`, 'EX')
      parties.request(other, `1/${one}`, 'EX')
    }
    parties.world.pass(enough)
    expect(parties.victims.length).toBe(2)
    expect(parties.batches.find(({ victims }) => victims === 2)).toBeDefined()
    expect(parties.count('deadlock-check')).toBe(1)
  })

  test('remain when a conversion loses that was one of two calls of its party', () => {
    const parties = on(2)
    const lock = parties.request('1/1', '1/a', 'PR')
    parties.request('2/1', '1/a', 'PR')
    parties.request('2/1', '2/b', 'EX')
    parties.request('1/1', '1/c', 'EX')
    parties.request('2/1', '1/c', 'EX')
    parties.world.pass(50)
    parties.request('1/1', '2/b', 'EX')
    parties.world.pass(50)
    parties.convert(lock, 'EX')
    parties.world.pass(enough)
    expect(parties.victims.length).toBe(2)
    expect(parties.victims[0]).toBe(lock)
    expect(parties.onCycles().size).toBe(0)
    expect(parties.batches.filter(({ victims }) => victims > 0).length).toBe(1)
  })
})

describe('a cycle that changes while it is judged', () => {
  test('has no victim when it is gone at the second reading', () => {
    let waits: Held[] = []
    const parties: Parties = on(
      3,
      onFirst('deadlock-check', () => parties.world.cancel(waits[1] as Held)),
    )
    waits = parties.ring(3)
    parties.world.pass(3 * enough)
    expect(parties.victims).toEqual([])
    expect(parties.count('deadlock-victim')).toBe(0)
  })

  test('is found again, in the same batch, when a lock on it has changed and still is in the way', () => {
    let waits: Held[] = []
    const parties: Parties = on(
      3,
      onFirst('deadlock-check', () => {
        parties.convert(waits[2]?.session.locks.get(1) as Held, 'PW')
      }),
    )
    waits = parties.ring(3)
    parties.world.pass(enough)
    expect(parties.batches.filter(({ victims }) => victims > 0).length).toBe(1)
    expect(parties.batches[0]?.victims).toBe(1)
    expect(parties.victims.length).toBe(1)
  })

  test('loses one call when another takes the place of one on it', () => {
    let waits: Held[] = []
    const parties: Parties = on(
      3,
      onFirst('deadlock-check', () => {
        parties.world.cancel(waits[1] as Held)
        parties.request('2/2', '2/r2', 'PR')
      }),
    )
    waits = parties.ring(3)
    parties.world.pass(900)
    expect(parties.victims).toEqual([])
    parties.world.pass(2 * enough)
    expect(parties.victims.length).toBe(1)
    expect(parties.onCycles().size).toBe(0)
  })

  test('loses nothing more when the call that was to lose has gone by itself', () => {
    let waits: Held[] = []
    const parties: Parties = on(
      3,
      onFirst('deadlock-victim', () => parties.world.cancel(waits[1] as Held)),
    )
    waits = parties.ring(3, { priorities: [128, 1] })
    parties.world.pass(3 * enough)
    expect(parties.victims).toEqual([])
    expect(parties.onCycles().size).toBe(0)
    expect(parties.batches.every(({ victims }) => victims === 0)).toBe(true)
  })
})

describe('a view', () => {
  test('ends what is under way; the next searcher finds the cycle', () => {
    for (const kind of ['deadlock-ask', 'deadlock-told', 'deadlock-check'] as const) {
      const parties: Parties = on(
        4,
        onFirst(kind, () => parties.world.kill(1)),
      )
      parties.request('2/1', '2/x', 'EX')
      parties.request('3/1', '4/y', 'EX')
      parties.request('2/1', '4/y', 'EX')
      parties.request('3/1', '2/x', 'EX')
      parties.world.pass(3 * enough)
      expect(parties.world.running.length).toBe(3)
      expect(parties.victims.length).toBe(1)
    }
  })

  test('has the lowest of the eligible members search', () => {
    const parties = on(3)
    parties.world.changeView({ leaving: [1] })
    parties.forge(2, 1, { kind: 'deadlock-due', parties: ['2/1'], fresh: [] })
    parties.world.pass(100)
    expect(parties.sent).toEqual([])
    for (const node of [2, 3]) parties.request(`${node}/1`, `${node}/x`, 'EX')
    for (const node of [2, 3]) parties.request(`${node}/1`, `${5 - node}/x`, 'EX')
    parties.world.pass(enough)
    expect(parties.victims.length).toBe(1)
  })

  test('without an eligible member has nobody search, until one is eligible again', () => {
    const parties = on(2)
    parties.ring(2)
    parties.world.changeView({ leaving: [1, 2] })
    parties.world.pass(60_000)
    expect([parties.sent, parties.victims]).toEqual([[], []])
    parties.world.changeView()
    parties.world.pass(enough)
    expect(parties.victims.length).toBe(1)
  })

  test('in which the same node searches ends what was under way, and the search goes on', () => {
    const parties: Parties = on(
      3,
      onFirst('deadlock-told', () => parties.world.changeView()),
    )
    parties.ring(4)
    parties.world.pass(3 * enough)
    expect([parties.world.node(1).view?.epoch, parties.victims.length]).toEqual([2, 1])
  })

  test('has a former searcher ask nothing more', () => {
    const parties = on(3)
    const due = { kind: 'deadlock-due', parties: ['2/1'], fresh: [] }
    parties.forge(2, 1, due)
    parties.world.pass(1)
    parties.forge(2, 1, due)
    expect(parties.count('deadlock-ask')).toBe(1)
    parties.world.changeView({ leaving: [1] })
    parties.forge(2, 1, { kind: 'deadlock-ended', ask: 9, denied: false })
    parties.world.pass(enough)
    expect(parties.count('deadlock-ask')).toBe(1)
  })
})

describe('the messages of a search', () => {
  test('are none while nothing waits long', () => {
    const parties = on(3)
    parties.request('1/1', '2/x', 'EX')
    const waiting = parties.request('3/1', '2/x', 'EX')
    parties.world.pass(900)
    parties.world.unlock(waiting)
    parties.world.pass(3 * enough)
    expect(parties.sent.length).toBe(0)
  })

  /** A ring of n over n nodes, all due in one moment; each node masters one of the resources. */
  const counts = (nodes: number): Readonly<Record<string, number>> => {
    const parties = on(nodes, { search: { pauseMs: 20 } })
    parties.ring(nodes, { gapMs: 0 })
    parties.world.pass(1_100)
    expect(parties.victims.length).toBe(1)
    return Object.fromEntries(parties.sent.map(({ kind }) => [kind, parties.count(kind)]))
  }

  test('for a ring of n parties on n nodes are 8 (n - 1) and 2 for the victim', () => {
    for (const nodes of [3, 5]) {
      const others = nodes - 1
      expect(counts(nodes)).toEqual({
        'deadlock-due': others,
        'deadlock-looked': others,
        'deadlock-ask': 2 * others,
        'deadlock-told': 2 * others,
        'deadlock-check': others,
        'deadlock-checked': others,
        'deadlock-victim': 1,
        'deadlock-ended': 1,
      })
    }
  })
})
