import { describe, expect, it } from 'vitest'
import { createLoneVoter, type LoneVoter, said, sentTo } from '../world/lone-voter.ts'
import { membersWith } from '../world/reports.ts'
import { lead } from '../world/roles.ts'

/** Whom the leader `b` asks to lead after it. */
function asked(orders: readonly unknown[]): string {
  return sentTo(orders, 'nominate').join('')
}

/** The voter leads in a view that is not active yet, in which these members are leaving. */
function leadWith(leaving: string): LoneVoter {
  const view = membersWith({ a: 1, b: 1, c: 3, d: 2 })
  const members = view.members.map((seat) => ({ ...seat, leaving: leaving.includes(seat.node) }))
  const voter = createLoneVoter()
  voter.hear('a', { kind: 'view', view: { ...view, members }, active: 5 })
  return lead(voter, ['a', 'c', 'd'])
}

function handOver(voter: LoneVoter): string {
  voter.machine.handle({ kind: 'handed-over' }, voter.now)
  return asked(voter.machine.drain())
}

describe('a leader that leaves', () => {
  it('asks nobody while its proposal is under way, nor after it has lost the lead', () => {
    const proposing = leadWith('b')
    proposing.machine.handle({ kind: 'unreachable', node: 'd' }, proposing.now)
    proposing.passAlone(101)
    expect(handOver(proposing)).toBe('')
    const replaced = leadWith('b')
    replaced.hear('a', { kind: 'preempted', promised: { round: 50, node: 'a' } })
    expect(handOver(replaced)).toBe('')
  })

  it('asks another voter to lead once it has handed over its work, again and again', () => {
    const voter = leadWith('b')
    expect(asked(voter.passAlone(200))).toBe('')
    expect(handOver(voter)).toBe('c')
    expect(asked(voter.passAlone(99))).toBe('')
    expect(asked(voter.passAlone(1))).toBe('c')
    // A view without it would have no leader that activates it.
    const proposals = said(voter.passAlone(300)).filter(([, body]) => 'view' in body)
    expect(proposals.map(([, body]) => body.kind)).not.toContain('propose')
  })

  it('asks the one with the most votes, of those that stay and that it hears', () => {
    expect(handOver(leadWith('bc'))).toBe('d')
    const voter = leadWith('b')
    voter.passAlone(1400)
    for (const node of ['a', 'd']) voter.hear(node, { kind: 'heard' })
    voter.passAlone(101)
    expect(handOver(voter)).toBe('d')
  })
})
