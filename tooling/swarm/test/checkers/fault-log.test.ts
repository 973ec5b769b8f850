import { expect, test } from 'vitest'
import { FaultLog, type LoggedFault } from '../../src/checkers/fault-log.ts'

const network = { kind: 'outage' } as const
const pause = { kind: 'outage', program: 'p' } as const
const block = { kind: 'block', program: 'p' } as const
const restart = { kind: 'graceful' } as const
const crash = { kind: 'one-node' } as const

/** Each fault has its start and its length. The lock is lost at 30 s. */
test.each<[string, boolean, ...[LoggedFault, number, number][]]>([
  ['no fault', false],
  ['a pause of 6 s', false, [pause, 20_000, 6_000]],
  ['a longer pause', true, [pause, 20_000, 6_100]],
  ['a pause of another program', false, [{ ...pause, program: 'q' }, 20_000, 9_000]],
  ['an outage of 5 s', false, [network, 20_000, 5_000]],
  ['a longer outage', true, [network, 20_000, 5_100]],
  ['an outage long ago', false, [network, 0, 9_000]],
  ['two close outages', true, [network, 20_000, 3_000], [network, 24_000, 3_000]],
  ['two distant outages', false, [network, 14_000, 3_000], [network, 24_000, 3_000]],
  ['one dead node', false, [crash, 0, Infinity]],
  ['a long block', false, [block, 15_000, 12_000]],
  ['a long block and a restart', false, [block, 15_000, 12_000], [restart, 20_000, 1_000]],
  ['a block and a dead node', false, [crash, 0, Infinity], [block, 20_000, 7_000]],
  [
    'a block between two short outages',
    false,
    [network, 8_000, 0],
    [block, 8_000, 20_000],
    [network, 28_000, 0],
  ],
  ['a dead node and a later pause', false, [crash, 0, Infinity], [pause, 20_000, 6_000]],
  ['a dead node and a longer pause', true, [crash, 0, Infinity], [pause, 20_000, 6_100]],
  ['a pause in a failover', true, [crash, 18_000, Infinity], [pause, 20_000, 3_100]],
  ['a dead node and a short outage', false, [crash, 0, Infinity], [network, 20_000, 1_000]],
  ['two dead nodes of many', false, [crash, 0, Infinity], [crash, 20_000, Infinity]],
  ['a node that the others need', true, [{ kind: 'severe' }, 0, Infinity]],
])('%s excuses a loss: %s', (_, isExcused, ...faults) => {
  let now = 0
  const log = new FaultLog({ now: () => now, promiseMs: 3_000, reachMs: 10_000 })
  for (const [fault, from, lengthMs] of faults) {
    now = from
    log.add(fault, lengthMs)
  }
  now = 30_000
  expect(log.exceeds({ program: 'p', timeoutMs: 10_000 })).toBe(isExcused)
})
