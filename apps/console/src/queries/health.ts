import type { NodeStatus } from '@holdfast/client'
import { visible } from '@holdfast/session/internal'
import type { Health, MemberRow } from '../model/responses.ts'

/** By then three keepalive writes have been missed. */
const LATE_MS = 7_000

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

function memberRows(status: NodeStatus): MemberRow[] {
  const { members, leader, witnesses = [], missing = [], impaired = [] } = status
  const isImpaired = (name: string): boolean => impaired.some(({ node }) => node === name)
  const away = missing.filter(({ node }) => !members.some((member) => member.node === node))
  return [
    ...members,
    ...witnesses.map((witness) => ({ ...witness, state: 'witness' })),
    ...away.map((node) => ({ ...node, state: 'away' })),
  ].map(({ node, state, votes, address }) => ({
    node,
    state: [state, isImpaired(node) && 'impaired', node === leader && 'leads']
      .filter(Boolean)
      .join(', '),
    isWell: (state === 'member' || state === 'witness') && !isImpaired(node),
    votes,
    address,
  }))
}

function warningsOf(status: NodeStatus, members: readonly MemberRow[]): readonly string[] {
  const { votes, missing = [], unfenced, accessDiffers, store, impaired = [] } = status
  const isWeak = votes?.spare === false && missing.some((node) => node.votes > 0)
  return [
    ...impaired.map(({ node, why, help }) => visible(`${node} ${why}. To help: ${help}.`)),
    ...members
      .filter(({ isWell, state }) => !isWell && !state.includes('impaired'))
      .map(({ node, state }) => `${node} is ${state}.`),
    ...missing
      .filter(({ node }) => members.some((row) => row.node === node && row.isWell))
      .map(({ node }) => `${node} does not answer.`),
    isWeak && 'When one more voter goes, nothing is granted.',
    store?.failure && `The store fails: ${store.failure}.`,
    (store?.writeAgeMs ?? 0) > LATE_MS && 'No member writes to the store.',
    store?.waitsFor?.length && `The cluster waits for ${store.waitsFor.join(', ')}.`,
    unfenced && `The cluster waits for the fence to stop ${unfenced.join(' and ')}.`,
    status.awaited && 'A recovery waits for sessions of lost nodes. See: holdfast status',
    accessDiffers && `The access file of ${accessDiffers.join(' and ')} differs.`,
  ].filter((warning) => typeof warning === 'string')
}
