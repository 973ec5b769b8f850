import { readFileSync } from 'node:fs'
import { createRandom } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import {
  createExemptions,
  createNodePicker,
  EXEMPTIONS,
  Reopenings,
} from '../../src/checkers/exemptions.ts'
import { FailoverChecker } from '../../src/checkers/failovers.ts'
import { reportLines } from '../../src/cli/report.ts'
import { addCounts, createCounts } from '../../src/world/counts.ts'

const manual = [
  'internals/rare-cases',
  'reference/assumptions',
  'reference/limits',
  'guides/locks',
  'operations/rights',
  'operations/troubleshooting',
  'start/guarantees',
]
  .map((page) => readFileSync(new URL(`../../../../apps/docs/${page}.md`, import.meta.url), 'utf8'))
  .join()
  // A heading states no limit.
  .replaceAll(/^#.*/gm, '')

test('each exemption quotes a limit of the manual', () => {
  expect(Object.entries(EXEMPTIONS).filter(([, { limit }]) => !manual.includes(limit))).toEqual([])
})

test('the summary counts the uses in all worlds, and lists unused exemptions, too', () => {
  const [sum, world] = [createCounts(), createCounts()]
  const isExempt = createExemptions(world.exemptions)
  expect(isExempt('nameless-orphan', { hasEndedInFailover: true })).toBe(true)
  expect(isExempt('nameless-orphan', { hasEndedInFailover: false })).toBe(false)
  addCounts(sum, world)
  addCounts(sum, world)
  const summary = reportLines(sum, 2, { realMs: 1, cpuMs: 1, programs: true }).join('\n')
  expect(summary).toMatch(/nameless-orphan 2\b/)
  expect(summary).toMatch(/disk-spared 0\b/)
})

const back = (space = 'a') => ({ call: { kind: 'open-space', space, again: true } })
const opened = { event: { kind: 'space', space: 'a', outcome: 'opened' } }
const leave = { call: { kind: 'leave-space', space: 'a' } }
const close = { call: { kind: 'close' } }
const closed = (reason: string) => ({ event: { kind: 'closed', reason } })

test.each([
  ['leaves before the answer', [back(), leave], true],
  ['closes before the answer', [back(), close], true],
  ['expires before the answer', [back(), closed('session-expired')], true],
  ['abandons another lockspace', [back('b'), close], false],
  ['leaves after the answer', [back(), opened, leave, close], false],
  ['is refused', [back(), closed('refused'), close], false],
  ['has not failed over', [{ call: { kind: 'open-space', space: 'a' } }, leave], false],
])('a refused lockspace, after another session %s', (_, steps, isExempt) => {
  const reopenings = new Reopenings()
  for (const [session, history] of [steps, [back(), closed('refused')]].entries())
    for (const step of history)
      reopenings['call' in step ? 'onCall' : 'onEvent']({ session, ...step })
  expect(reopenings.isAbandonedAndRefused).toBe(isExempt)
})

test.each([true, false])('a client dials in turn only to outlast an outage: %s', (isOutage) => {
  const pick = createNodePicker(createRandom(1), createExemptions(), () => isOutage)
  const nodes = ['n1', 'n2', 'n3']
  const rounds = Array.from({ length: 20 }, () => new Set(nodes.map(() => pick(nodes))))
  expect(rounds.every(({ size }) => size === nodes.length)).toBe(isOutage)
})

test('a master may lack a reclaimed lock only beside a lost view', () => {
  const refuse = (isLost: boolean) => () =>
    new FailoverChecker('c').assertKept(
      createExemptions({}, { awaitsLostView: () => isLost }),
      'no master has lock 1',
    )
  expect(refuse(true)).not.toThrow()
  expect(refuse(false)).toThrow('lost its session')
})
