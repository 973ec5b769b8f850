import { expect, test } from 'vitest'
import { OUTAGE_EVENTS } from '../src/outages/events.ts'
import { formatTable, judgeOutage } from '../src/outages/verdict.ts'

const eventOf = (name: string) => OUTAGE_EVENTS.find((event) => event.name === name)

function judge(name: string, heldMs: number, grantedMs: number, servedMs = 0) {
  const holders = [{ kind: 'go', heldMs, grantedMs }]
  return judgeOutage(eventOf(name), 'voters', { servedMs, watchedMs: 10_500, holders })
}

test.each([
  [[], judge('blackout', 11_000, 11_010)],
  [[], judge('kill-remote', -20, 10_500)],
  [['go lost its lock, last held at 2.0 s'], judge('blackout', 2_000, 11_010)],
  [['go and its rival held the lock at once'], judge('blackout', 11_000, 10_999)],
  [['go lost its lock before the fault'], judge('kill-remote', -200, -100)],
  [['the wait exceeds 10.5 s'], judge('kill-remote', -20, 10_501)],
  [['the wait exceeds 4.0 s'], judge('kill-node', 11_000, 11_010, 4_001)],
])('an event has the failures %j', (failures, verdict) => {
  expect(verdict.failures).toEqual(failures)
})

test('a good round hides no bad one in the table', () => {
  const verdicts = [
    ...[2_000, 11_000].map((heldMs) => judge('blackout', heldMs, 11_010)),
    ...[9_500, 9_000].map((grantedMs) => judge('kill-remote', 0, grantedMs)),
  ]
  const table = formatTable(['blackout', 'kill-remote'].map(eventOf), ['voters'], verdicts)
  expect(table).toMatch(/\| 1 of 2 lost \|\n.*\| 9\.5 s \|$/)
})
