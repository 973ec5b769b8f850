import { leaseMs, TIMING_DEFAULT } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import {
  createLoneVoter,
  factsIn,
  type LoneVoter,
  processOf,
  said,
  viewOf,
  wakesIn,
} from '../world/lone-voter.ts'
import { started } from '../world/world.ts'

/** What a process notices about itself. */
type Fact = Readonly<Record<string, unknown>>

/** A quorum supports the voter, which has just sent the heartbeat. */
function support(voter: LoneVoter): readonly unknown[] {
  const beats = said(voter.pass(500)).flatMap(([, body]) => ('sequence' in body ? [body] : []))
  const supported = processOf('b').incarnation
  return voter.hear('a', { kind: 'support', supported, echo: beats.at(-1)?.sequence, active: 5 })
}

describe('a process tells how its lease goes', () => {
  it('when it begins, when a third of it is left, and when it is over', () => {
    const voter = createLoneVoter()
    expect(factsIn(support(voter))).toEqual([{ kind: 'safe' }])
    const remainingMs = voter.machine.leaseRemaining(voter.now)
    const third = leaseMs(TIMING_DEFAULT) / 3
    const isAboutLease = ({ kind }: Fact): boolean =>
      ['safe', 'jeopardy', 'lease-lost'].includes(String(kind))
    const tell = (ms: number): readonly Fact[] => factsIn(voter.passAlone(ms)).filter(isAboutLease)
    expect(tell(remainingMs - third - 1)).toEqual([])
    expect(tell(2)).toEqual([{ kind: 'jeopardy', remainingMs: expect.closeTo(third, -1) }])
    expect(tell(third - 3)).toEqual([])
    expect(tell(5)).toEqual([{ kind: 'lease-lost' }])
    expect(tell(5000)).toEqual([])
    expect(wakesIn(voter, 1000)).toBeLessThan(12)
    expect(factsIn(support(voter)).filter(isAboutLease)).toEqual([{ kind: 'safe' }])
    voter.machine.handle({ kind: 'handed-over' }, voter.now)
    expect(factsIn(voter.machine.drain())).toEqual([{ kind: 'lease-lost' }])
  })

  it('at the very moment', () => {
    const world = started({ seed: 1 }, 5000)
    world.isolate('c')
    world.run(5000)
    const { facts } = world.process('c')
    expect(facts.map(({ fact }) => fact.kind)).not.toContain('quorum-regained')
    const [jeopardy, lost] = ['jeopardy', 'lease-lost'].map(
      (kind) => facts.find(({ fact }) => fact.kind === kind)?.at ?? 0,
    )
    expect((lost ?? 0) - (jeopardy ?? 0)).toBeCloseTo(leaseMs(TIMING_DEFAULT) / 3, -1)
  })
})

it('a process tells whom it does not hear, whether it hears a quorum, and when all is well again', () => {
  const voter = createLoneVoter()
  const tell = (orders: readonly unknown[]): readonly Fact[] =>
    factsIn(orders).filter(({ kind }) => kind !== 'leader-changed')
  expect(tell(voter.passAlone(1499))).toEqual([])
  expect(tell(voter.passAlone(2))).toEqual([
    { kind: 'suspect', node: 'a', silentMs: 1500 },
    { kind: 'suspect', node: 'c', silentMs: 1500 },
    { kind: 'quorum-lost', votes: 1, total: 3 },
  ])
  expect(tell(voter.passAlone(5000))).toEqual([])
  expect(tell([...voter.hear('a', { kind: 'heard' }), ...voter.passAlone(1)])).toEqual([
    { kind: 'reachable', node: 'a' },
    { kind: 'quorum-regained', votes: 2, total: 3 },
  ])
})

it('a process tells at once that it hears a member again, also one without a vote', () => {
  const voter = createLoneVoter()
  const voters = viewOf(6).voters.filter(({ node }) => node !== 'c')
  voter.hear('a', { kind: 'view', view: viewOf(6, { voters }), active: 5 })
  voter.passAlone(1600)
  expect(factsIn(voter.hear('c', { kind: 'heard' }))).toEqual([{ kind: 'reachable', node: 'c' }])
})

it('a process notices in time that a member without a vote is silent, however lively the voters are', () => {
  const voter = createLoneVoter()
  const voters = viewOf(6).voters.filter(({ node }) => node !== 'c')
  voter.hear('a', { kind: 'view', view: viewOf(6, { voters }), active: 5 })
  voter.passAlone(200)
  voter.hear('c', { kind: 'heard' })
  const suspected = Array.from({ length: 17 }, (_, step) => {
    voter.hear('a', { kind: 'heard' })
    const isSuspect = factsIn(voter.passAlone(100)).some(({ kind }) => kind === 'suspect')
    return isSuspect ? 300 + 100 * step : 0
  })
  expect(suspected.filter((at) => at > 0)).toEqual([1700])
})

describe('a process that runs late', () => {
  it('has a higher lateness score after a quarter of a heartbeat, and was away after a whole one', () => {
    for (const [lateMs, lateness, facts] of [
      [125, 0, []],
      [126, 1, []],
      [500, 1, []],
      [501, 1, [{ kind: 'away', forMs: 501 }]],
    ] as const) {
      const { machine } = createLoneVoter()
      const now = (machine.deadline() ?? 0) + lateMs
      // The same delay counts once, however many inputs have waited.
      for (const node of ['d', 'e']) machine.handle({ kind: 'reached', node }, now)
      expect(machine.status(0).lateness).toBe(lateness)
      expect(factsIn(machine.drain())).toEqual(facts)
    }
  })

  it('blames nobody for the time in which it was away', () => {
    const voter = createLoneVoter()
    voter.passAlone(1000)
    const { machine } = voter
    const back = (machine.deadline() ?? 0) + 1000
    for (let ms = 0; ms < 900; ms += 1) machine.handle({ kind: 'tick' }, back + ms / 2)
    expect(factsIn(machine.drain())).toEqual([{ kind: 'away', forMs: 1000 }])
    expect(machine.explainQuorum().votesHeard).toBe(3)
  })
})

describe('a process whose clock stood still', () => {
  it('gives up its lease, speaks at once, and judges nobody for half a second', () => {
    const voter = createLoneVoter()
    support(voter)
    voter.passAlone(1300)
    voter.machine.handle({ kind: 'clock-jumped' }, voter.now)
    const orders = [...voter.machine.drain(), ...voter.passAlone(1)]
    expect(factsIn(orders)).toEqual([{ kind: 'clock-jumped' }, { kind: 'lease-lost' }])
    expect(said(orders).map(([to]) => to)).toEqual(['a', 'c'])
    expect(factsIn(voter.passAlone(498))).toEqual([])
    expect(factsIn(voter.passAlone(600))).toContainEqual(
      expect.objectContaining({ kind: 'suspect' }),
    )
  })
})
