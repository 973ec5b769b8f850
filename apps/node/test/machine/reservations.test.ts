/** The commit rules of the primary, with two members and a store. */
import { expect, test } from 'vitest'
import { Primary } from '../../src/machine/reservations/primary.ts'
import { Quota } from '../../src/machine/reservations/quota.ts'
import { Replica } from '../../src/machine/reservations/replica.ts'

const ROOM = { memory: Infinity, capacity: Infinity }

function setUp() {
  const [blocking, answers] = [new Set(), []]
  const replica = new Replica({
    add: (id) => blocking.add(id),
    remove: (id) => blocking.delete(id),
  })
  const view = { members: [{ id: 1 }, { id: 2 }], store: {} }
  const primary = new Primary(view, replica, (change, now) => replica.apply(change, now))
  const serve = (request) => primary.serve(request, ROOM, (outcome) => answers.push(outcome), 0)
  const ack = (from, stored = replica.serial) =>
    primary.onAck(from, { applied: replica.serial, stored }, 0)
  const settle = () => [1, 2, 1, 2].map((from) => ack(from))
  const put = () => serve({ kind: 'reservation-ask-put', item: { id: 'a', text: '', forMs: 9 } })
  const end = (nonce) => serve({ kind: 'reservation-ask-end', id: 'a', nonce })
  return { blocking, answers, ack, settle, put, end }
}

test('a change waits for each member, and for the store', () => {
  const { blocking, answers, ack, put, end } = setUp()
  put()
  ack(1)
  expect(answers).toEqual([])
  ack(2)
  expect(answers).toEqual(['done'])
  end('first')
  for (const from of [1, 2]) ack(from, 0)
  expect(blocking.size).toBe(1)
  ack(1)
  expect(blocking.size).toBe(0)
})

test('only the first nonce wins, also when repeated, and a late put revives nothing', () => {
  const { blocking, answers, settle, put, end } = setUp()
  put()
  for (const _ of [1, 2]) {
    end('first')
    end('second')
    settle()
  }
  expect(answers).toEqual(['done', 'done', 'gone', 'done', 'gone'])
  put()
  expect(blocking.size).toBe(0)
})

test('a lockspace that has used its room leaves room for its markers, and for 25,000 of another', () => {
  const quota = new Quota()
  const fill = (space, mayReappear, length) => {
    const text = JSON.stringify({ space, name: 'n'.repeat(length), mode: 'EX' })
    const item = { id: 'i'.repeat(24), text, forMs: 600_000, mayReappear }
    let count = 0
    for (; !quota.refusal(item, ROOM); count += 1) quota.count(item, 1)
    return count
  }
  expect(fill('a"', false, 255)).toBeGreaterThan(25_000)
  expect(fill('a"', false, 255)).toBe(0)
  expect(fill('a"b', false, 100)).toBeGreaterThan(25_000)
  expect(fill('a"', true, 40)).toBeGreaterThan(20_000)
})
