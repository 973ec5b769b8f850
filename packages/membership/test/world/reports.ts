import type { View } from '@holdfast/membership'
import { createLoneVoter, type LoneVoter, processOf, said, viewOf } from './lone-voter.ts'
import { lead } from './roles.ts'

/** The voter `b` leads in this view. */
export function leadIn(view: View): LoneVoter {
  const voter = createLoneVoter()
  voter.hear('a', { kind: 'view', view, active: view.epoch })
  return lead(voter, ['a', 'c', 'd'])
}

/** The members `a` to `d`, each with so many votes. */
export function membersWith(votes: Readonly<Record<string, number>>): View {
  const [seat] = viewOf(6).members
  if (seat === undefined) throw new Error('the view has members')
  const members = Object.entries(votes).map(([node, count], index) => {
    const storageId = `disk-${node}`
    return { ...seat, ...processOf(node), id: index + 1, votes: count, storageId }
  })
  const voters = members.map(({ node, storageId, votes: count }) => {
    return { node, storageId, votes: count, address: '' }
  })
  return viewOf(6, { members, voters })
}

/** For so long each node says whom it does not hear; returns what the leader orders. */
export function ordersAfter(
  voter: LoneVoter,
  silence: Readonly<Record<string, string>>,
  ms: number,
): readonly unknown[] {
  const orders: unknown[] = []
  for (let passed = 0; passed < ms; passed += 100) {
    for (const [node, suspects] of Object.entries(silence)) {
      const beat = { kind: 'heartbeat', sequence: 1, active: 6, lateness: 0 }
      orders.push(...voter.hear(node, { ...beat, suspects: [...suspects] }))
    }
    orders.push(...voter.passAlone(100))
  }
  return orders
}

/** The same; returns the nodes that the leader wants to evict. */
export function report(...run: Parameters<typeof ordersAfter>): string {
  const evicted = said(ordersAfter(...run)).flatMap(([, body]) => {
    const { view } = body as { view?: View }
    return view?.ghosts.map(({ node }) => node) ?? []
  })
  return [...new Set(evicted)].join('')
}
