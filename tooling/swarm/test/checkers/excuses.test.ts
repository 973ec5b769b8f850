/** What the checker of programs accepts after a made-up history of faults, with the default timing. */
import { ConnectError, LockLostError, SessionClosedError } from '@holdfast/client'
import { TIMING_DEFAULT } from '@holdfast/membership'
import { describe, expect, test } from 'vitest'
import { Violation } from '../../src/checkers/checker.ts'
import { createExemptions } from '../../src/checkers/exemptions.ts'
import { FaultLog, type LoggedFault } from '../../src/checkers/fault-log.ts'
import { Process } from '../../src/programs/process.ts'
import { ProgramChecker } from '../../src/programs/program-checker.ts'
import { createCounts } from '../../src/world/counts.ts'

/** Each fault has its start and its length. */
type History = readonly (readonly [LoggedFault, number, number])[]

const NOW = 30_000
const stall = { kind: 'outage', program: 'p' } as const
const block = { kind: 'block', program: 'p' } as const
const network = { kind: 'outage' } as const
const crash = (node: string) => ({ kind: 'one-node', node }) as const
const restart = (node: string) => ({ kind: 'graceful', node }) as const

const ROUTINE: [string, History][] = [
  ['no fault', []],
  ['a short stall', [[stall, 28_000, 900]]],
  ['a broken connection', [[stall, 29_000, 0]]],
  ['the crash of one node', [[crash('n1'), 27_000, Infinity]]],
  ['a rolling restart', [1, 2, 3].map((at) => [restart(`n${at}`), 20_000 + at * 3_000, 1_000])],
  ['the long stall of another program', [[{ ...stall, program: 'q' }, 20_000, 9_000]]],
  ['a long block', [[block, 15_000, 12_000]]],
  [
    'a long block with a restart',
    [
      [block, 15_000, 12_000],
      [restart('n1'), 20_000, 1_000],
    ],
  ],
  [
    'a block with a crash',
    [
      [block, 22_000, 7_000],
      [crash('n1'), 23_000, Infinity],
    ],
  ],
  ['two crashes among many nodes', ['n1', 'n2'].map((node) => [crash(node), 27_000, Infinity])],
  [
    'a broken connection long after a crash',
    [
      [crash('n1'), 21_000, Infinity],
      [stall, 29_000, 0],
    ],
  ],
  ['an outage that is long over', [[network, 0, 3_000]]],
  ['a revocation for another program', [[{ kind: 'revocation', program: 'q' }, 29_000, 0]]],
]
const twoCrashes: History = [
  [crash('n1'), 27_000, Infinity],
  [{ kind: 'severe', node: 'n2' }, 27_000, Infinity],
]
const BEYOND: [string, History][] = [
  ['a long stall', [[stall, 22_000, 7_000]]],
  ['a long outage', [[network, 22_000, 7_000]]],
  ['two crashes among three nodes', twoCrashes],
]

function after(history: History, { sessionTimeoutMs = 0, host = '' } = {}) {
  const simulation = { now: 0, trace: { add: () => undefined } }
  const faultLog = new FaultLog({ now: () => simulation.now, promiseMs: 3_000, reachMs: 10_000 })
  for (const [fault, from, lengthMs] of history) {
    simulation.now = from
    faultLog.add(fault, lengthMs)
  }
  simulation.now = NOW
  const timing = { ...TIMING_DEFAULT, sessionTimeoutMs }
  const findings = []
  const checker = new ProgramChecker({
    report: (finding) => findings.push(finding),
    ...{ simulation, faultLog, counts: createCounts(), isExempt: createExemptions() },
    options: { timing, nodeLimits: { sessionLeaseMs: 10_000 } },
    newestView: () => ({ timing, lastId: 3 }),
  })
  const node = host === '' ? undefined : { name: host, state: 'running' }
  const process = new Process('p', [], { now: () => NOW }, node)
  const passes = (check: () => void): boolean => {
    const before = findings.length
    try {
      check()
    } catch (error) {
      if (error instanceof Violation) return false
      throw error
    }
    return findings.length === before
  }
  return {
    process,
    findings,
    excusesLoss(reason = 'connection-lost'): boolean {
      const subject = { resource: { space: 'a', name: 'r' }, mode: 'EX' }
      const signal = AbortSignal.abort(new LockLostError(subject, undefined, { reason }))
      return passes(() => checker.enter({ process, key: 'a/r', lock: { held: false, signal } }))
    },
    excusesCall: (
      error: unknown = new SessionClosedError({ reason: 'connection-lost' }),
      call = {},
    ) => passes(() => checker.assertExcused(process, 'failed', error, call)),
    excusesOvertaking(askedAt: number, queuedAt: number): boolean {
      process.observed.queuedAt.set('first', queuedAt)
      checker.assertFifoOrder({ process, owner: 'second', askedAt: NOW }, ['first'])
      return passes(() => checker.assertFifoOrder({ process, owner: 'first', askedAt }, []))
    },
  }
}

describe.each([0, 10_000])('with a session timeout of %d ms', (sessionTimeoutMs) => {
  const excuses = (history: History): readonly boolean[] => [
    after(history, { sessionTimeoutMs }).excusesLoss(),
    after(history, { sessionTimeoutMs }).excusesCall(),
    after(history, { sessionTimeoutMs }).excusesOvertaking(20_000, 20_010),
  ]

  test.each(ROUTINE)('%s excuses no lost lock, failed call or lost place', (_, history) => {
    expect(excuses(history)).toEqual([false, false, false])
  })

  test.each(BEYOND)('%s excuses a lost lock, a failed call and a lost place', (_, history) => {
    expect(excuses(history)).toEqual([true, true, true])
  })
})

test('a program that works in steps while a node fails may lose no lock', () => {
  const steps: History = [24_000, 25_305].map((from) => [block, from, 1_300])
  const history: History = [[crash('n1'), 23_000, Infinity], ...steps]
  const { excusesLoss, findings } = after(history, { sessionTimeoutMs: 10_000 })
  excusesLoss()
  expect(findings).toEqual([
    { kind: 'lost-lock', checker: 'programs', sentence: expect.stringContaining('block of p') },
  ])
})

test('a crash costs a request its place only before the client has learned that place', () => {
  const history: History = [[crash('n1'), 27_000, Infinity]]
  expect(after(history).excusesOvertaking(26_990, 28_000)).toBe(true)
  expect(after(history).excusesOvertaking(26_000, 26_010)).toBe(false)
})

test('a graceful restart costs no request its place', () => {
  expect(after([[restart('n1'), 27_000, 1_000]]).excusesOvertaking(26_990, 28_000)).toBe(false)
})

test('an embedded program may lose its locks only with its own node', () => {
  const history: History = [[crash('n1'), 27_000, Infinity]]
  expect(['n1', 'n2'].map((host) => after(history, { host }).excusesLoss())).toEqual([true, false])
})

test('a revocation excuses only the losses of that program with that reason', () => {
  const revoked = (program: string) => after([[{ kind: 'revocation', program }, 29_000, 0]])
  expect(revoked('p').excusesLoss('revoked')).toBe(true)
  expect(revoked('p').excusesLoss('connection-lost')).toBe(false)
  expect(revoked('q').excusesLoss('revoked')).toBe(false)
})

test('a program that knows another node must be able to connect after a crash', () => {
  const excuses = (addresses: readonly string[]) =>
    after([[crash('n1'), 27_000, Infinity]]).excusesCall(
      new ConnectError(addresses.map((address) => ({ address, code: 'failed', detail: '' }))),
    )
  expect([['n1'], ['n1', 'n2']].map(excuses)).toEqual([true, false])
})

test.each<[string, History, number | undefined, boolean]>([
  ['in an outage beyond the stall tolerance', [[network, 26_000, 3_000]], 26_100, true],
  ['before that outage', [[network, 26_000, 3_000]], 25_000, false],
  ['that has been registered since', [[network, 26_000, 3_000]], undefined, false],
  ['in a short outage', [[network, 26_000, 300]], 26_100, false],
  ['after the crash of one node', [[crash('n1'), 26_000, Infinity]], 26_100, false],
])('a grant to an unregistered session %s', (_, history, grantedAt, mayBeLost) => {
  const { process, excusesLoss } = after(history, { sessionTimeoutMs: 10_000 })
  if (grantedAt !== undefined) process.observed.unregisteredGrants.set('secret', grantedAt)
  expect(excusesLoss()).toBe(mayBeLost)
})

test('a job may learn late of a loss, but only of one after its start', () => {
  const { excusesCall } = after([[stall, 5_000, 7_000]])
  expect([4_000, 29_000].map((since) => excusesCall(undefined, { since }))).toEqual([true, false])
})

test('a call that needs each node may fail after a crash, but not after a graceful restart', () => {
  const excuses = (fault: LoggedFault) =>
    after([[fault, 29_000, Infinity]]).excusesCall(undefined, { needsEachNode: true })
  expect([crash('n1'), restart('n1')].map(excuses)).toEqual([true, false])
})
