import type { SessionEvent } from '@holdfast/session'
import { beforeEach, expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'

let cluster: MachineCluster
let operator: number

beforeEach(() => {
  cluster = new MachineCluster()
  cluster.run(5_000)
  operator = cluster.session('n2')
})

function answerTo(order: string): SessionEvent | undefined {
  const call = cluster.call('n2', operator, { kind: 'order', order })
  cluster.run(2_000)
  return cluster.answer('n2', operator, call)
}

const heard = (session: number): readonly string[] => cluster.kindsHeard('n1', session)

function outcome(session: number, call: number): string | undefined {
  cluster.run(100)
  const completion = cluster.completion('n1', session, call)
  return completion?.code ?? completion?.outcome
}

test('a drained node grants nothing new, keeps what is held, and comes back when it is told to', () => {
  const [holder, idle] = [cluster.session('n1'), cluster.session('n1')]
  expect(outcome(holder, cluster.request('n1', holder, 1, 'a'))).toBe('granted')
  expect(answerTo('drain n1')).toMatchObject({ kind: 'ordered' })
  expect([heard(holder).at(-1), heard(idle).at(-1)]).toEqual(['leaving', 'leaving'])
  expect(outcome(idle, cluster.request('n1', idle, 1, 'b'))).toBe('leaving')
  expect(outcome(holder, cluster.call('n1', holder, { kind: 'unlock', lock: 1 }))).toBe('unlocked')
  expect(outcome(holder, cluster.request('n1', holder, 2, 'a'))).toBe('leaving')
  const [member] = cluster.machine('n3').status(cluster.now).members
  expect(member).toMatchObject({ node: 'n1', state: 'drained', votes: 1 })

  expect(answerTo('resume n1')).toMatchObject({ kind: 'ordered' })
  expect(heard(idle).at(-1)).toBe('closed')
  const next = cluster.session('n1')
  expect(outcome(next, cluster.request('n1', next, 1, 'b'))).toBe('granted')
})

test('somebody has to be left for the work', () => {
  answerTo('drain n1')
  answerTo('drain n3')
  expect(answerTo('drain n2')).toMatchObject({
    kind: 'refused',
    reason: 'no other member would take the work of n2: start one first',
  })
  expect(answerTo('drain n9')).toMatchObject({ reason: 'n9 is no member of the cluster' })
})
