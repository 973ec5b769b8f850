/**
 * Tokens near their end: of a view, where only a peer can bring the counters so far, by telling one so
 * large; and of all time.
 */
import { expect, test } from 'vitest'
import { counterMax, eraMax, erasToWarnOf, usesFrom } from '../../src/fencing-tokens.ts'
import { keyOf } from '../../src/resource-key.ts'
import { nameIndexedBy, Race } from './race.ts'

/** Node 1 indexes the name, and the next token that it has a master give has a counter above `counter`. */
function prepared(counter: number): Race {
  const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 1]) })
  const message = { kind: 'retire', key: keyOf({ space: 's', name: 'zz' }), counter }
  race.cluster.give(race.node(1), { kind: 'received', from: 2, epoch: 1, message })
  return race
}

test('an adoption for which no token is left is refused, and the orphan stays', () => {
  const race = prepared(counterMax - 1)
  race.leaveOrphan(1, 1, 'EX')
  const adopt = race.adopt(2, 1, 'EX')
  race.settle()
  expect(race.completion(adopt)).toMatchObject({ outcome: 'refused' })
  expect(race.copies()).toEqual(['1: 1 EX granted'])
})

test('a lock that nobody else wants is refused, too, when no token is left', () => {
  const race = prepared(counterMax)
  expect(race.outcome(race.request(1, 1, 'EX'))).toBe('refused')
  expect(race.outcome(race.request(1, 2, 'PR'))).toBe('granted')
})

test('a waiter for which no token is left is refused when its turn comes, and gone from the tables', () => {
  const race = prepared(counterMax - 1)
  race.request(1, 1, 'EX')
  const waiter = race.request(2, 1, 'EX')
  race.settle()
  race.release(1, 1)
  expect(race.outcome(waiter)).toBe('refused')
  expect(race.node(1).engine.idle).toBe(true)
})

test('a conversion for which no token is left is refused, and keeps what the lock has', () => {
  const race = prepared(counterMax)
  race.request(1, 1, 'PR')
  const conversion = race.convert(1, 1, 'EX')
  expect(race.completion(conversion)).toMatchObject({ outcome: 'refused', mode: 'PR' })
})

test.each(['keeps', 'comes to'])(
  'in the next epoch there are tokens again: who %s the name has them',
  (how) => {
    const race = prepared(counterMax)
    if (how === 'keeps') {
      race.request(1, 1, 'NL')
      expect(race.outcome(race.request(1, 2, 'EX'))).toBe('refused')
    }
    race.change({ members: [1, 2] })
    const { outcome, token } = race.completion(race.request(1, 3, 'EX')) ?? {}
    expect([outcome, token]).toEqual(['granted', (2n << 28n) + 1n])
  },
)

test('a counter beyond the last one is not taken from a peer', () => {
  const race = prepared(counterMax + 1)
  expect(race.outcome(race.request(1, 1, 'EX'))).toBe('granted')
})

test.each([0, 2 ** 27, counterMax - 2 ** 19, counterMax - 2])(
  'a kept lock has tokens for its uses below the next grant, after counter %d',
  (counter) => {
    const race = prepared(counter)
    const { token = 0n } = race.completion(race.request(1, 1, 'EX', { keep: true })) ?? {}
    const uses = usesFrom(token)
    expect(uses).toBe(Math.max(1, Math.floor((counterMax - counter - 1) / 2 ** 18)))
    race.unlock(1, 1)
    const next = race.completion(race.request(1, 2, 'EX'))
    expect(next).toMatchObject({ outcome: 'granted', token: token + BigInt(uses) })
  },
)

test('a conversion of a kept lock leaves room again', () => {
  const race = prepared(0)
  const { token = 0n } = race.completion(race.request(1, 1, 'EX', { keep: true })) ?? {}
  const again = race.completion(race.convert(1, 1, 'EX'))
  expect(again?.token).toBe(token + BigInt(usesFrom(token)))
  const other = race.request(1, 2, 'EX')
  race.unlock(1, 1)
  const last = again?.token ?? 0n
  expect(race.completion(other)?.token).toBe(last + BigInt(usesFrom(last)))
})

test('when many tokens of a view are used up, the engine asks once for a new view', () => {
  const name = nameIndexedBy([[1, 2], 1])
  const race = new Race({ nodes: [1, 2], name, limits: { tokensPerView: 3 } })
  const use = (node: number): void => {
    race.hold(node, 1, 'EX')
    race.release(node, 1)
  }
  for (let time = 0; time < 2; time += 1) use(1)
  expect(race.proposed).toEqual([])
  for (let time = 0; time < 4; time += 1) use(1)
  expect(race.proposed).toEqual([['new tokens']])
  race.change({ members: [1, 2] })
  for (let time = 0; time < 4; time += 1) use(2)
  expect(race.proposed).toEqual([['new tokens'], ['new tokens']])
})

/** Eras whose tokens need one bit more than the eras before; beyond 2^23 there were none once. */
test.each([2 ** 23, 2 ** 31, 2 ** 32, 2 ** 34, eraMax])(
  'a lock moves to another master in era %d, and keeps its holder and its token',
  (era) => {
    const name = nameIndexedBy([[1, 2, 3], 1])
    const race = new Race({ nodes: [1, 2, 3], name, founded: era - 2 })
    const held = race.request(1, 1, 'EX')
    race.change({ members: [1, 2, 3], moves: [[1, 2]] })
    const waiter = race.request(3, 1, 'EX')
    race.settle()
    expect(race.copies()).toEqual(['2: 1 EX granted', '2: 3 EX waiting'])
    race.release(1, 1)
    expect(race.completion(held)?.token).toBe((BigInt(era - 1) << 28n) + 1n)
    expect(race.completion(waiter)?.token).toBe((BigInt(era) << 28n) + 1n)
  },
)

test('after the last era nothing that can write is granted; other locks are, and what is held stays', () => {
  const name = nameIndexedBy([[1, 2], 1])
  const race = new Race({ nodes: [1, 2], name, founded: eraMax - 1 })
  race.request(1, 1, 'EX')
  race.change({ members: [1, 2] })
  expect(race.holders()).toEqual(['1 EX'])
  race.unlock(1, 1)
  const refused = [race.request(1, 2, 'EX'), race.request(2, 1, 'PW')]
  const granted = race.request(2, 2, 'PR')
  race.settle()
  expect(refused.map((call) => race.outcome(call))).toEqual(['refused', 'refused'])
  expect(race.outcome(granted)).toBe('granted')
})

test('every view says how many may follow, from years before the last one', () => {
  const nodes = [1]
  const early = new Race({ nodes, name: 'r', founded: eraMax - erasToWarnOf - 1 })
  expect(early.facts).toEqual([])
  early.change({ members: nodes })
  expect(early.facts).toEqual([{ kind: 'tokens-end', viewsLeft: erasToWarnOf - 1 }])
})
