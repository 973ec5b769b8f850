import type { NodeStatus } from '@holdfast/client'
import pc from 'picocolors'
import { expect, test } from 'vitest'
import { isGranting } from '../../src/commands/inspect/members.ts'
import { adviceOf } from '../../src/io/format-status.ts'

function statusWith(...states: readonly ('member' | 'drained')[]): NodeStatus {
  const members = states.map((state, id) => ({
    node: `n${id}`,
    id,
    joined: 1,
    address: '',
    votes: 1,
    state,
  }))
  return { node: 'n0', state: 'member', epoch: 2, active: true, members }
}

test('a cluster grants nothing when all of its members are drained', () => {
  expect(isGranting(statusWith('drained', 'member'))).toBe(true)
  expect(isGranting(statusWith('drained', 'drained'))).toBe(false)
})

test('while the fence has not answered, the advice is not to give an order', () => {
  const status: NodeStatus = {
    ...statusWith('member', 'member'),
    votes: { heard: 2, needed: 2, total: 3, spare: false },
    missing: [{ node: 'n2', address: '', votes: 1, answer: 'no answer' }],
  }
  const advice = (known: NodeStatus): string => adviceOf(known, pc.createColors(false)).join()
  expect(advice(status)).toContain('holdfast remove n2')
  expect(advice({ ...status, unfenced: ['n2'] })).toContain('waits for the fence to stop n2')
  expect(advice({ ...status, unfenced: ['n2'] })).not.toContain('holdfast remove')
})

test('a missing voter is reported although another one could be spared', () => {
  const status: NodeStatus = {
    ...statusWith('member', 'member', 'member', 'member'),
    votes: { heard: 4, needed: 3, total: 5, spare: true },
    missing: [{ node: 'n4', address: '', votes: 1, answer: 'no answer' }],
  }
  expect(adviceOf(status, pc.createColors(false)).join()).toContain('No answer from n4')
})
