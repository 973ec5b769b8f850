/** Whoever waits for a lock goes on through an outage, and hears why nothing is granted. */
import { setTimeout as delay } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'

const cluster = await startPlayCluster({ nodes: 3 })

const kill = (name: string): Promise<unknown> => cluster.endNode(name, 'SIGKILL')

/** Resolves when n1 grants nothing any more: it may do so for a while after the death of the others. */
async function noMajority(): Promise<void> {
  await using client = await cluster.connect()
  while ((await client.status()).trouble === undefined) await delay(50)
}

test('a wait outlives the loss of the majority and of all nodes', async () => {
  const why = /granted.*: n1 hears 1 of 3 votes, and 2 are needed; it misses n2 and n3/
  await Promise.all([kill('n2'), kill('n3')])
  await noMajority()
  const patient = cluster.holdfast(['run', '-w', '1d', 'wanted', 'echo', 'got'])
  const [late, busy] = await Promise.all([
    cluster.holdfast(['run', '-w', '8s', 'other', 'true']).ended,
    cluster.holdfast(['run', '-n', 'other', 'true']).ended,
  ])
  expect([late.code, busy.code]).toEqual([69, 69])
  expect(late.stderr).toMatch(why)
  expect(busy.stderr).toMatch(why)

  await kill('n1')
  const early = cluster.holdfast(['run', '-w', '10m', 'early', 'echo', 'there'])
  const nobody = await cluster.holdfast(['run', '-w', '1ms', 'other', 'true']).ended
  expect([nobody.code, nobody.stderr]).toEqual([69, expect.stringContaining('ECONNREFUSED')])
  cluster.startNode('n1')
  cluster.startNode('n2')
  const [first, second] = await Promise.all([patient.ended, early.ended])
  expect([first.code, first.stdout, second.code, second.stdout]).toEqual([0, 'got\n', 0, 'there\n'])
  expect(first.stderr).toMatch(why)
})
