import { expect, test } from 'vitest'
import { Inbox, type InboxLimits } from '../src/internal.ts'

/**
 * `a3` is the third input of lane `a`. A capital letter goes before all lanes, `!`
 * before its own lane.
 */
function inbox(limits?: Partial<InboxLimits>): {
  readonly inbox: Inbox<string>
  readonly rooms: (number | undefined)[]
} {
  const rooms: (number | undefined)[] = []
  const rules = {
    laneOf: (input: string) => (/^[A-Z]/.test(input) ? undefined : input.charCodeAt(0)),
    overtakes: (input: string) => input.endsWith('!'),
    hasRoom: (lane: number | undefined) => rooms.push(lane),
  }
  return { inbox: new Inbox(rules, limits), rooms }
}

function takeAll(from: Inbox<string>): readonly string[] {
  const taken: string[] = []
  for (let next = from.take(); next !== undefined; next = from.take()) taken.push(next)
  return taken
}

const many = (lane: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => `${lane}${index}`)

test('lanes have their turn, a few inputs each, and each keeps its order', () => {
  const { inbox: waiting } = inbox()
  for (const input of [...many('a', 20), ...many('b', 3), ...many('c', 10)]) waiting.put(input)
  const taken = takeAll(waiting)
  expect(taken.map((input) => input[0]).join('')).toBe('aaaaaaaabbbccccccccaaaaaaaaccaaaa')
  expect(taken.filter((input) => input.startsWith('a'))).toEqual(many('a', 20))
  expect(waiting.size).toBe(0)
})

test('a lane whose inputs take long passes its turn on', () => {
  const { inbox: waiting } = inbox()
  for (const input of [...many('a', 3), ...many('b', 2)]) waiting.put(input)
  waiting.passOn()
  const taken = [waiting.take()]
  waiting.passOn()
  taken.push(waiting.take())
  waiting.passOn()
  expect([...taken, ...takeAll(waiting)]).toEqual(['a0', 'b0', 'a1', 'a2', 'b1'])
})

test('a sender with few inputs waits for one round, however many others send', () => {
  const { inbox: waiting } = inbox()
  for (const input of many('a', 10_000)) waiting.put(input)
  for (let taken = 0; taken < 100; taken += 1) waiting.take()
  waiting.put('b0')
  expect(takeAll(waiting).indexOf('b0')).toBeLessThanOrEqual(8)
})

test('what belongs to no lane goes first, but does not keep lanes waiting for ever', () => {
  const { inbox: waiting } = inbox()
  for (const input of ['a0', 'a1', ...many('P', 20)]) waiting.put(input)
  expect(waiting.isPressed).toBe(true)
  const taken = takeAll(waiting)
  expect(taken.slice(0, 16)).toEqual(many('P', 16))
  expect(taken.slice(16)).toEqual(['a0', 'P16', 'a1', 'P17', 'P18', 'P19'])
  expect(waiting.isPressed).toBe(false)
})

test('an input can go before the others of its lane, and before nobody else', () => {
  const { inbox: waiting } = inbox()
  for (const input of [...many('a', 9), 'b0', 'b1', 'b!']) waiting.put(input)
  expect(takeAll(waiting)).toEqual([...many('a', 8), 'b!', 'b0', 'b1', 'a8'])
  for (const input of ['a0', 'a1']) waiting.put(input)
  waiting.take()
  waiting.put('a!')
  expect(takeAll(waiting)).toEqual(['a!', 'a1'])
})

test('a lane that has much waiting is asked to hold back until it has room', () => {
  const { inbox: waiting, rooms } = inbox({ laneMax: 3 })
  expect(many('a', 4).map((input) => waiting.put(input))).toEqual([true, true, false, false])
  expect(waiting.put('b0')).toBe(true)
  waiting.take()
  expect(rooms).toEqual([])
  waiting.take()
  expect(rooms).toEqual([97])
  expect(takeAll(waiting)).toEqual(['a2', 'a3', 'b0'])
  expect(rooms).toEqual([97])
})

test('when much waits in all, every lane is asked to hold back, but not what goes first', () => {
  const { inbox: waiting, rooms } = inbox({ allMax: 3 })
  const hasRoom = ['a0', 'b0', 'c0', 'P0', 'a1'].map((input) => waiting.put(input))
  expect(hasRoom).toEqual([true, true, false, true, false])
  takeAll(waiting)
  expect(rooms).toEqual([97, 99])
})

test('any mixture of coming and going loses nothing and keeps the order of each lane', () => {
  const { inbox: waiting } = inbox()
  const taken: string[] = []
  const sent = new Map<string, number>()
  for (let step = 0; step < 25_000; step += 1) {
    const lane = 'abcdefg'[(step * step) % 7] as string
    const number = sent.get(lane) ?? 0
    sent.set(lane, number + 1)
    waiting.put(`${lane}${number}`)
    // The queue grows to thousands and shrinks to nothing, again and again.
    const takes = step % 20_000 < 10_000 ? step % 2 : 3
    for (let count = 0; count < takes; count += 1) {
      const input = waiting.take()
      if (input !== undefined) taken.push(input)
    }
  }
  taken.push(...takeAll(waiting))
  for (const [lane, count] of sent) {
    expect(taken.filter((input) => input.startsWith(lane))).toEqual(many(lane, count))
  }
})
