/** A member gets the primary's list, and only the parts of it that differ. */
import { expect, test } from 'vitest'
import { Replica } from '../../src/machine/reservations/replica.ts'
import { Intake, rowsFor } from '../../src/machine/reservations/state-transfer.ts'

const ALL = 20_000
const item = (id, forMs = 1_000) => ({ id: `r.${id}`, text: '{}', forMs, mayReappear: false })

function replica(count = 0) {
  const made = new Replica({ add: String, remove: String })
  for (let at = 0; at < count; at += 1) made.add({ item: item(at) }, 0)
  return made
}

/** Returns how many rows have moved. */
function transfer(primary, member, messagesMax = Infinity) {
  const intake = new Intake(member)
  let count = 0
  for (const message of rowsFor(primary, member.entries.digests(), () => 0).take(messagesMax)) {
    intake.add(message.rows, 0)
    intake.complete(message.buckets, 0)
    count += message.rows.length
  }
  return count
}

const listOf = ({ entries }) =>
  Array.from(entries.all(), ({ id, nonce }) => `${id} ${nonce}`).sort()

test('a transfer that was cut off goes on, and a complete one is not repeated', () => {
  const [primary, member] = [replica(ALL), replica()]
  const moved = [transfer(primary, member, 50), transfer(primary, member)]
  expect(Math.min(...moved)).toBeGreaterThan(ALL / 4)
  expect(moved[0] + moved[1]).toBeLessThan(1.01 * ALL)
  expect(listOf(member)).toEqual(listOf(primary))
  expect(transfer(primary, member)).toBe(0)
})

test.each([
  { kind: 'reservation-put', item: item('new') },
  { kind: 'reservation-end', id: 'r.7', nonce: 'n' },
  { kind: 'reservation-drop', id: 'r.7' },
])('an uncommitted $kind counts if the primary has it, and else not', (change) => {
  for (const ahead of [0, 1]) {
    const both = [replica(ALL), replica(ALL)]
    both[ahead].apply(change, 0)
    expect(transfer(...both)).toBeLessThan(ALL / 100)
    expect(listOf(both[1])).toEqual(listOf(both[0]))
  }
})

test('each entry is due once it has expired, and no sooner', () => {
  const { entries } = replica()
  for (let at = 1; at <= 3_000; at += 1) entries.set({ ...item(at), endsAt: at, nonce: undefined })
  const take = (count, now) => {
    const due = entries.takeDue(count, now)
    for (const entry of due) entries.set({ ...entry, nonce: 'n' })
    return due.length
  }
  expect([take(600, 1_000), take(600, 1_000), take(600, 1_000)]).toEqual([600, 400, 0])
  expect(entries.dueAt).toBe(1_001)
})
