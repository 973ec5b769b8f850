import { expect, test } from 'vitest'
import { ClockJumps } from '../src/connection/clock-jumps.ts'
import { type Bench, kinds, readyBench, worth } from './session-bench.ts'

function holding(): Bench {
  const session = readyBench()
  session.grant(session.request(1), 2)
  return session
}

test('a jump counts as elapsed time, and the next ping restores the trust', () => {
  const session = holding()
  session.machine.handle({ kind: 'clock-jumped', lostMs: 500 }, 10)
  expect(kinds(session.tick(10))).toEqual(['send ping'])
  expect(session.machine.trustedUntil).toBeCloseTo(worth - 500)
  session.pong(11)
  expect(session.machine.trustedUntil).toBeCloseTo(10 + worth)
})

test('jumps that add up to the trust end the session', () => {
  const { machine } = holding()
  for (const now of [10, 20]) machine.handle({ kind: 'clock-jumped', lostMs: 500 }, now)
  expect(machine.ended).toMatchObject({ reason: 'stalled', detail: expect.stringMatching(/clock/) })
})

test.each(['pong', 'news'])('a jump also counts against a %s that is on its way', (way) => {
  const session = holding()
  session.tick(200)
  session.machine.handle({ kind: 'clock-jumped', lostMs: 500 }, 200)
  if (way === 'pong') session.pong(210)
  else session.heard({ kind: 'answered', at: 200, authorityMs: 5_000 })
  expect(session.machine.trustedUntil).toBeCloseTo(200 + worth - 500)
})

test('no lost time is forgotten among many jumps', () => {
  const jumps = new ClockJumps()
  for (let at = 1; at <= 100; at += 1) jumps.add(60, at)
  expect([1, 100, 101].map((at) => jumps.lostSince(at))).toEqual([6_000, 60, 0])
})
