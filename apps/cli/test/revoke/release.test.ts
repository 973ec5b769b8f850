/** `release` meets a program that lives and does not answer, as one that blocks its event loop. It also meets lists that mislead. */
import type { Cluster, LockQueryFilter } from '@holdfast/client'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { release } from '../../src/commands/revoke/release.ts'
import { ENDLESS } from '../../src/io/screen.ts'
import type { Terminal } from '../../src/io/terminal.ts'

vi.mock('node:timers/promises', async (original) => ({
  ...(await original()),
  setTimeout: (ms: number) => new Promise((resolve) => setTimeout(resolve, ms)),
}))
beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const holder = { node: 'n1', session: '3', program: { name: 'cruncher' }, forMs: 0 }
const held = (lock: number, name: string, more = {}) => ({
  ...{ ...holder, lock, resource: { space: 'default', name } },
  ...{ queue: 'granted', granted: 'EX', ...more },
})
const below = held(2, 'page', { resource: { space: 'default', path: ['payroll'], name: 'page' } })
const request = held(3, 'payroll', { queue: 'waiting', granted: undefined, wanted: 'EX' })

/** Takes `payroll` from a program that also has these locks, and wakes up after `blockMs`. */
async function releaseBeside(
  others: readonly ReturnType<typeof held>[],
  blockMs = 600_000,
  own = held(1, 'payroll'),
  isBlocked = true,
) {
  let locks = [own, ...others]
  const steps: string[] = []
  const since = performance.now()
  const note = (step: string) =>
    steps.push(`${Math.floor((performance.now() - since) / 1_000)} s: ${step}`)
  const cluster = {
    status: async () => ({}),
    sessions: () => [{ ...holder, silentMs: isBlocked ? performance.now() - since : 0 }],
    locks: ({ filter }: { filter: LockQueryFilter }) =>
      locks.filter(({ resource }) => filter.resource === undefined || resource.name === 'payroll'),
    async revoke(target: string, why: string) {
      note(`revoke ${target}, ${why}`)
      if (target === 'n1/3') locks = []
    },
  }
  setTimeout(() => locks.shift(), blockMs)
  const flags = { names: ['payroll'], space: 'default', force: true, yes: true, reason: 'it hangs' }
  const terminal = {
    tell: (lines: string | string[]) => note([lines].flat().join('\n')),
    screen: ENDLESS,
  } as unknown as Terminal
  const code = release(cluster as unknown as Cluster, flags, terminal)
  await vi.advanceTimersByTimeAsync(31_000)
  return { code: await code, steps: steps.slice(1) }
}

test('it leaves a program that runs the time to end its work', async () => {
  expect((await releaseBeside([], 9_000, undefined, false)).steps).toEqual([
    '0 s: revoke n1/3#1, it hangs',
    '9 s: done: the holders have lost default/payroll',
  ])
})

test('it ends the session of a program that loses nothing else by that', async () => {
  expect(await releaseBeside([below])).toEqual({
    code: 0,
    steps: [
      '0 s: revoke n1/3#1, it hangs',
      '4 s: cruncher does not answer. Its session n1/3 has no other lock, so this command ends it.',
      '4 s: revoke n1/3, it hangs',
      '4 s: done: the holders have lost default/payroll',
    ],
  })
})

test.each([
  ['another lock', held(2, 'ledger'), 'default/ledger'],
  ['a waiting request', request, 'default/payroll'],
])('it names the next command when the program has %s', async (_, other, name) => {
  const { code, steps } = await releaseBeside([other])
  expect(code).toBe(75)
  expect(steps.slice(1)).toEqual([
    expect.stringMatching(
      `^4 s: cruncher does not answer.* ${name}.\n.*holdfast end-session n1/3$`,
    ),
    expect.stringMatching(/^30 s: .*holdfast end-session n1\/3$/),
  ])
})

test.each([3_000, 20_000])(
  'a program that answers after %i ms keeps its other lock',
  async (ms) => {
    const { code, steps } = await releaseBeside([held(2, 'ledger')], ms)
    expect([code, steps.filter((step) => step.includes('revoke'))]).toEqual([
      0,
      ['0 s: revoke n1/3#1, it hangs'],
    ])
  },
)

test('the NL lock above a web lock does not count as another lock', async () => {
  const root = held(2, 'all', { granted: 'NL' })
  const own = held(1, 'payroll', { resource: { space: 'default', path: ['all'], name: 'payroll' } })
  expect((await releaseBeside([root], 600_000, own)).code).toBe(0)
})
