import type { NodeStatus } from '@holdfast/session/internal'
import { describe, expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'

function statusOf(cluster: MachineCluster, name: string): NodeStatus {
  return cluster.machine(name).status(cluster.now)
}

function served(names: readonly string[]): MachineCluster {
  const cluster = new MachineCluster(names)
  cluster.runUntil(() => names.every((name) => statusOf(cluster, name).active))
  cluster.run(1_000)
  return cluster
}

describe('the status of a node that is well', () => {
  test('names the leader, counts the votes and misses nobody', () => {
    const status = statusOf(served(['a', 'b', 'c']), 'b')
    expect(status).toMatchObject({ state: 'member', leader: 'a', missing: [] })
    expect(status.votes).toEqual({ heard: 3, needed: 2, total: 3, spare: true, votersMax: 5 })
    expect(status.trouble).toBeUndefined()
  })
})

test('a node that is alone and stops does not send its programs to another one', () => {
  const cluster = served(['a'])
  cluster.take('a', cluster.session('a'), 1, 'held')
  cluster.give('a', { kind: 'leave' })
  expect(statusOf(cluster, 'a').trouble).toEqual({ why: 'a is stopping', help: 'start it again' })
})

describe('the status after the death of a voter', () => {
  test('shows since when it is suspected, and then that its vote is missing', () => {
    const cluster = served(['a', 'b', 'c'])
    cluster.crash('c')
    cluster.runUntil(() => statusOf(cluster, 'a').members.some(({ state }) => state === 'suspect'))
    const [, , suspect] = statusOf(cluster, 'a').members
    expect(suspect).toMatchObject({ node: 'c', state: 'suspect' })
    expect(suspect?.silentMs).toBeGreaterThan(1_000)
    cluster.runUntil(() => statusOf(cluster, 'a').members.length === 2)
    cluster.run(5_000)
    cluster.give('a', { kind: 'peer-down', node: 'c', reason: 'connection refused' })
    const after = statusOf(cluster, 'a')
    expect(after.trouble).toBeUndefined()
    expect(after.votes).toEqual({ heard: 2, needed: 2, total: 3, spare: false, votersMax: 5 })
    expect(after.missing).toEqual([
      { node: 'c', address: 'sim://c', votes: 1, answer: 'connection refused' },
    ])
  })

  test('says why nothing is granted when the quorum is gone, who is missing and what helps', () => {
    const cluster = served(['a', 'b', 'c'])
    cluster.crash('b')
    cluster.crash('c')
    cluster.run(10_000)
    const { state, trouble } = statusOf(cluster, 'a')
    expect(state).toBe('frozen')
    expect(trouble?.why).toBe('a hears 1 of 3 votes, and 2 are needed; it misses b and c')
    expect(trouble?.help).toMatch(/^start b or c again with the same data folder/)
  })
})

describe('the status of a node that joins', () => {
  test.each([[['a']], [['a', 'b', 'c']]])(
    'after a crash does not take its earlier process for another node, among %j',
    (names) => {
      const cluster = served(names)
      cluster.crash('a')
      cluster.start('a', { record: cluster.records.get('a') })
      const said = new Set<string | undefined>()
      cluster.runUntil(() => {
        const { trouble } = statusOf(cluster, 'a')
        said.add(trouble?.why)
        return trouble === undefined
      })
      expect([...said].join()).not.toContain('another process')
      expect(said).toContain(
        'a has started again, and waits until the locks of its earlier process have run out',
      )
    },
  )

  test('says for whom a new cluster waits, and what came of the attempts', () => {
    const cluster = new MachineCluster(['a', 'b', 'c'])
    cluster.crash('c')
    cluster.give('b', { kind: 'peer-down', node: 'c', reason: 'connection refused' })
    cluster.run(3_000)
    const { state, trouble, missing } = statusOf(cluster, 'b')
    expect(state).toBe('joining')
    expect(missing).toMatchObject([{ node: 'c', answer: 'connection refused' }])
    expect(trouble?.why).toBe(
      'a new cluster begins when all of its first voters are there, and b misses c',
    )
  })
})
