import { TIMING_DEFAULT, type View } from '@holdfast/membership'
import type { NodeStatus } from '@holdfast/session/internal'
import { expect, test } from 'vitest'
import { Availability } from '../../src/http/availability.ts'
import type { NodeEvent } from '../../src/index.ts'

const status = (more = {}) =>
  ({ state: 'member', active: true, members: [], ...more }) as unknown as NodeStatus

/** A member that has just installed its second view. */
function member() {
  const clock = { now: 0 }
  const node = new Availability(() => clock.now)
  const tell = (kind: string, epoch = 1) => node.onEvent({ kind, epoch } as NodeEvent)
  for (const kind of ['installed', 'authority-regained', 'activated', 'recovered']) tell(kind)
  tell('installed', 2)
  return { clock, node, tell }
}

test('a pause lasts until the newest view is recovered, and is remembered for two minutes', () => {
  const { clock, node, tell } = member()
  clock.now = 9_000
  tell('installed', 3)
  tell('recovered', 2)
  expect([node.stateOf(status()), node.longestPauseMs()]).toEqual(['recovering', 9_000])
  clock.now = 17_000
  tell('recovered', 3)
  tell('installed', 4)
  clock.now = 19_000
  tell('recovered', 4)
  expect([node.stateOf(status()), node.longestPauseMs()]).toEqual(['granting', 17_000])
  clock.now = 138_000
  expect(node.longestPauseMs()).toBe(2_000)
})

test('only a takeover of over two lease durations is slow', () => {
  const { clock, node, tell } = member()
  const isSlow = (waitMs: number) =>
    node.isTakeoverSlow(status({ store: { waitMs } }), TIMING_DEFAULT)
  expect(node.stateOf(status({ active: false }))).toBe('awaiting-takeover')
  expect([isSlow(3_300), isSlow(16_000)]).toEqual([false, true])
  clock.now = 7_000
  expect(isSlow(0)).toBe(true)
  tell('activated', 2)
  expect(isSlow(0)).toBe(false)
})

test('a lost lease is no pause, and is remembered by the next incarnation', () => {
  const { clock, node, tell } = member()
  tell('authority-lost')
  clock.now = 60_000
  node.onIncarnation()
  expect([node.longestPauseMs(), node.failedAt.lease > 0]).toEqual([0, true])
})

test.each([
  [[], 1, []],
  [[{}], 1, ['member']],
  [[{}], 2, ['all-members']],
])('ghosts %j beside a member since view %i are the failures %j', (ghosts, joined, kinds) => {
  const { node } = member()
  node.onView({ ghosts, members: [{ joined }], lastActive: 1 } as View)
  expect(Object.entries(node.failedAt).flatMap(([kind, at]) => (at > 0 ? kind : []))).toEqual(kinds)
})
