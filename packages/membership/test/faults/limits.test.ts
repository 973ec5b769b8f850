import { TIMING_DEFAULT } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import {
  ADDRESSES_MAX,
  HELD_BACK_MAX,
  PENDING_JOINS_MAX,
  REASON_LENGTH_MAX,
} from '../../src/model/limits.ts'
import { countEvictions } from '../../src/rules/back-off.ts'
import { createOutbox } from '../../src/rules/outbox.ts'
import { learnAddress, passesRateLimit, type State } from '../../src/rules/state.ts'
import { type Body, processOf, said, viewOf } from '../world/lone-voter.ts'
import { joining, roles } from '../world/roles.ts'

/** No process remembers more of others than its limits allow, whatever comes. */
const names = Array.from({ length: 2 * ADDRESSES_MAX }, (_, number) => `n${number}`)

function emptyState(): State {
  const peers = { addresses: new Map(), told: new Map(), evictions: new Map() }
  return { peers, self: processOf('b'), now: 0, timing: TIMING_DEFAULT } as unknown as State
}

function evict(state: State, node: string): void {
  const [seat] = viewOf(5).members
  if (seat === undefined) throw new Error('the view has members')
  const ghosts = [processOf(node)]
  countEvictions(
    state,
    viewOf(5, { members: [{ ...seat, ...processOf(node) }] }),
    viewOf(6, { members: [], ghosts }),
  )
}

type Row = readonly [
  table: 'addresses' | 'told' | 'evictions',
  remember: (state: State, node: string) => void,
]

describe('a process remembers a limited number of', () => {
  it.each<Row>([
    ['addresses', (state, node) => learnAddress(state, node, 'somewhere')],
    ['told', (state, node) => void passesRateLimit(state, node)],
    ['evictions', evict],
  ])('%s', (table, remember) => {
    const state = emptyState()
    const sizes = names.map((node) => {
      remember(state, node)
      return state.peers[table].size
    })
    expect(Math.max(...sizes)).toBe(ADDRESSES_MAX)
  })

  it('addresses, and still notices when a known node moves', () => {
    const state = emptyState()
    for (const node of names) learnAddress(state, node, 'old')
    learnAddress(state, 'n0', 'new')
    learnAddress(state, 'n0', '')
    expect(state.peers.addresses.get('n0')).toBe('new')
  })

  it('processes that ask for admission, and goes on to hear those', () => {
    const voter = roles.leader()
    const ask = (node: string): unknown => voter.hear(node, { ...joining, unheard: ['a'] })
    const asking = (): readonly string[] =>
      voter.machine.status(voter.now).asking.map(({ node }) => node)
    const known = names.slice(0, PENDING_JOINS_MAX)
    for (const node of names) ask(node)
    expect(asking()).toEqual(known)
    voter.pass(1400)
    for (const node of names.toReversed()) ask(node)
    voter.pass(1400)
    expect(asking()).toEqual(known)
  })
})

it('a limited number of answers waits for the disk', () => {
  const record = { format: 1, cluster: 'test', node: 'b', storageId: 'disk-b' } as const
  const outbox = createOutbox('b', undefined)
  outbox.save(record, 0)
  const message = { cluster: 'test', epoch: 0, address: '', kind: 'heard' } as const
  for (let count = 0; count < 2 * HELD_BACK_MAX; count += 1) {
    outbox.sendWhenStored({ node: 'a', address: '' }, message)
  }
  expect(outbox.drain()).toHaveLength(1)
  outbox.stored(1, 0)
  expect(outbox.drain()).toHaveLength(HELD_BACK_MAX)
})

it('the reason of a view is short, however many nodes join at once', () => {
  const voter = roles.leader()
  for (const node of names.slice(0, 100)) voter.hear(node, joining)
  const [, proposal] = said(voter.pass(150)).find(([, body]) => 'view' in body) ?? []
  const { reason } = (proposal as Body & { view: { reason: string } }).view
  expect(reason).toMatch(/^n0 joined; n1 joined; n10 joined/)
  expect(reason).toHaveLength(REASON_LENGTH_MAX)
})
