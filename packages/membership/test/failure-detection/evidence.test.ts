import { describe, expect, it } from 'vitest'
import { type LoneVoter, said } from '../world/lone-voter.ts'
import { leadIn, membersWith, report } from '../world/reports.ts'
import { introduction, joining, nobody, own, roles } from '../world/roles.ts'

/** Whom a leader evicts, seen from the leader `b`. */
function reasonsOf(orders: readonly unknown[]): readonly string[] {
  const views = said(orders).flatMap(([, body]) => ('view' in body ? [body.view as object] : []))
  return [...new Set(views.map((view) => ('reason' in view ? String(view.reason) : '')))]
}

/** Only `a` is heard, with its word on who is silent; returns why views are proposed. */
function hearOnlyA(voter: LoneVoter, suspects: readonly string[], ms: number): readonly string[] {
  const beat = { kind: 'heartbeat', sequence: 1, active: 5, suspects, lateness: 0 }
  const orders: unknown[] = []
  for (let passed = 0; passed < ms; passed += 500) {
    orders.push(...voter.hear('a', beat), ...voter.passAlone(500))
  }
  return reasonsOf(orders)
}

describe('a leader that was away', () => {
  it('evicts nobody for what came meanwhile, until it has read its sockets', () => {
    for (const [readingMs, reasons] of [
      [499, []],
      [700, ['d evicted: did not install the view in time']],
    ] as const) {
      const voter = roles.proposer()
      voter.hear('c', { kind: 'accepted', ballot: own, outstanding: nobody })
      voter.hear('c', { kind: 'promise', ballot: own, outstanding: nobody, introduction })
      for (const node of ['a', 'c']) voter.hear(node, { kind: 'installed', installed: 6 })
      const { machine } = voter
      const from = (machine.deadline() ?? 0) + 2000
      machine.handle({ kind: 'tick' }, from)
      for (let ms = 0; ms <= readingMs; ms += 1) machine.handle({ kind: 'tick' }, from + ms)
      expect(reasonsOf(machine.drain()).filter((reason) => reason.includes('evicted'))).toEqual(
        reasons,
      )
    }
  })
})

describe('a leader that does not hear two members', () => {
  it('evicts both with one view, although one of them died a moment later', () => {
    const voter = leadIn(membersWith({ a: 3, b: 2, c: 1, d: 1 }))
    expect(report(voter, { a: '', c: '', d: '' }, 500)).toBe('')
    expect(report(voter, { a: '', d: 'c' }, 600)).toBe('')
    expect(report(voter, { a: 'cd' }, 3000)).toBe('cd')
  })

  it('proposes nothing when it notices late that it has lost the quorum', () => {
    const voter = roles.leader()
    voter.passAlone(30)
    for (const node of ['a', 'c']) voter.hear(node, { kind: 'heard' })
    voter.passAlone(1480)
    voter.hear('d', joining)
    // By now both are silent for too long, and the view with `d` is due.
    voter.machine.handle({ kind: 'tick' }, voter.now + 105)
    expect(reasonsOf(voter.machine.drain())).toEqual([])
  })

  it('lets others in meanwhile', () => {
    const voter = roles.leader()
    voter.passAlone(1000)
    voter.hear('d', joining)
    expect(reasonsOf(voter.passAlone(101))).toEqual(['d joined'])
  })
})

describe('a leader that does not hear a member', () => {
  it('evicts it as silent when no other member hears it', () => {
    expect(hearOnlyA(roles.leader(), ['c'], 2500)).toEqual(['c evicted: silent'])
  })

  it('waits while another member hears it, and then evicts one of the two with the bad link', () => {
    const voter = roles.leader()
    expect(hearOnlyA(voter, [], 4000)).toEqual([])
    expect(hearOnlyA(voter, [], 2000)).toEqual(['c evicted: cannot talk to all other members'])
  })
})
