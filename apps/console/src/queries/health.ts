import type { NodeStatus } from '@holdfast/client'
import type { Health, MemberRow } from '../model/responses.ts'

export function healthOf(status: NodeStatus): Health {
  const { node, trouble, votes, epoch, limitedUser, store } = status
  const summary = [
    store
      ? `Store: ${store.name}.`
      : votes && `${votes.heard} of ${votes.total} votes heard, ${votes.needed} needed.`,
    `View ${epoch}, as ${node} sees it.`,
    limitedUser && `User ${limitedUser} sees only some locks and programs.`,
  ]
  const members = memberRows(status)
  return {
    node,
    ...(trouble && { trouble: `${trouble.why}. To help: ${trouble.help}.` }),
    warnings: warningsOf(status, members),
    summary: summary.filter(Boolean).join(' '),
    members,
  }
}

function memberRows({ members, leader, witnesses = [], missing = [] }: NodeStatus): MemberRow[] {
  const away = missing.filter(({ node }) => !members.some((member) => member.node === node))
  return [
    ...members,
    ...witnesses.map((witness) => ({ ...witness, state: 'witness' })),
    ...away.map((node) => ({ ...node, state: 'away' })),
  ].map(({ node, state, votes, address }) => ({
    node,
    state: node === leader ? `${state}, leads` : state,
    isWell: state === 'member' || state === 'witness',
    votes,
    address,
  }))
}

function warningsOf(status: NodeStatus, members: readonly MemberRow[]): readonly string[] {
  const { votes, missing = [], unfenced, accessDiffers, store } = status
  const isWeak = votes?.spare === false && missing.some((node) => node.votes > 0)
  return [
    ...members.filter(({ isWell }) => !isWell).map(({ node, state }) => `${node} is ${state}.`),
    isWeak && 'When one more voter goes, nothing is granted.',
    store?.failure && `The store fails: ${store.failure}.`,
    store?.waitsFor?.length && `The cluster waits for ${store.waitsFor.join(', ')}.`,
    unfenced && `The cluster waits for the fence to stop ${unfenced.join(' and ')}.`,
    status.awaited && 'A recovery waits for sessions of lost nodes. See: holdfast status',
    accessDiffers && `The access file of ${accessDiffers.join(' and ')} differs.`,
  ].filter((warning) => typeof warning === 'string')
}
