import { describe, expect, test } from 'vitest'
import { judge } from '../../src/checkers/all.ts'
import type { Event } from '../../src/history/event.ts'
import { use, writes } from './made-up.ts'

/** What the checkers say, each with its name in front. */
function verdict(...parts: readonly (readonly Event[])[]): readonly string[] {
  return judge(parts.flat()).map(({ checker, what }) => `${checker}: ${what}`)
}

describe('one holder', () => {
  test('two clients that believe in one lock at the same time are a violation', () => {
    const first = use({ client: 'c1', held: [10, 30], token: 1 })
    const second = use({ client: 'c2', held: [20, 40], token: 2 })
    expect(verdict(first, second)).toEqual([
      'one-holder: c2 held desk in EX while c1 held it in EX, for 10.0 ms',
    ])
  })

  test('also when another use was between them', () => {
    const long = use({ client: 'c1', held: [10, 90], token: 1 })
    const readers = use({ client: 'c2', held: [20, 30], mode: 'PR' })
    const late = use({ client: 'c3', held: [80, 85], mode: 'PR' })
    expect(verdict(long, readers, late)).toHaveLength(2)
  })

  test('readers share, and another name is another lock', () => {
    const readers = ['c1', 'c2'].map((client) => use({ client, held: [10, 30], mode: 'PR' }))
    const elsewhere = use({ client: 'c3', held: [10, 30], name: 'bench', token: 1 })
    expect(verdict(...readers, elsewhere)).toEqual([])
  })
})

describe('tokens rise', () => {
  test('a token that fell, or came twice, is a violation', () => {
    const tokens = [7, 7, 5]
    const uses = tokens.map((token, index) =>
      use({ client: `c${index}`, held: [index * 100, index * 100 + 10], token }),
    )
    expect(verdict(...uses)).toEqual([
      'tokens-rise: c1 got desk with token 7 after 7',
      'tokens-rise: c2 got desk with token 5 after 7',
    ])
  })

  test('so is an exclusive lock without a token, but not a shared one', () => {
    const reader = use({ client: 'c1', held: [0, 10], mode: 'PR' })
    const writer = use({ client: 'c2', held: [100, 110] })
    expect(verdict(reader, writer)).toEqual(['tokens-rise: c2 got desk without a token'])
  })
})

describe('told in time', () => {
  const next = use({ client: 'c2', held: [100, 110], token: 2 })

  test('who hears of a loss after the next grant, with turns in between, is told too late', () => {
    const toldLost = { at: 160, turns: [120, 140] }
    const lost = use({ client: 'c1', held: [0, 50], token: 1, toldLost })
    expect(verdict(lost, next)).toEqual([
      'told-in-time: c1 was told that it had lost desk 60.0 ms after c2 had it',
    ])
  })

  test('who stalled is told when it wakes', () => {
    const toldLost = { at: 160, turns: [50, 155] }
    const lost = use({ client: 'c1', held: [0, 50], token: 1, toldLost })
    expect(verdict(lost, next)).toEqual([])
  })
})

describe('all served', () => {
  const waiting: Event = {
    kind: 'asked',
    at: 10,
    client: 'c1',
    call: 0,
    name: 'desk',
    mode: 'EX',
  }

  test('a waiter that was never served is a violation, and so is a lock that stays', () => {
    const stuck = use({ client: 'c2', held: [20, 30], token: 1, isOver: false })
    expect(verdict([waiting], stuck)).toEqual([
      'all-served: c1 asked for desk and was never served',
      'all-served: c2 was granted desk and could never give it back',
    ])
  })

  test('a client that was killed waits for nothing', () => {
    expect(verdict([waiting, { kind: 'client-killed', at: 50, client: 'c1' }])).toEqual([])
    expect(verdict([waiting, { kind: 'client-killed', at: 50, client: 'c2' }])).toHaveLength(1)
  })
})

describe('no lost update', () => {
  test('a write that covers one that its client had not read is a violation', () => {
    const history = writes(
      { client: 'c1', base: 0, value: 1 },
      { client: 'c2', base: 1, value: 2 },
      { client: 'c1', base: 1, value: 2 },
    )
    expect(verdict(history)).toEqual(['no-lost-update: c1 wrote desk from 1 to 2, and it was 2'])
  })

  test('a write that the store refused changes nothing', () => {
    const history = writes(
      { client: 'c1', base: 0, value: 1 },
      { client: 'c2', base: 0, value: 1, isAccepted: false },
      { client: 'c1', base: 1, value: 2 },
    )
    expect(verdict(history)).toEqual([])
  })
})
