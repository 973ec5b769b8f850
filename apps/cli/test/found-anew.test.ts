import { readdir, rm } from 'node:fs/promises'
import { expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'

/** The way back after the loss of most disks. */
const cluster = await startPlayCluster({ nodes: 3 })

async function grant(): Promise<bigint> {
  await using session = await cluster.connect()
  return await session.lockspace('a').request('b', (lock) => lock.token ?? 0n)
}

function foundAnew(name: string, ...flags: readonly string[]) {
  const running = cluster.holdfast(['found-anew', '--data-dir', cluster.dataDir(name), ...flags])
  running.child.stdin?.end()
  return running.ended
}

test('a surviving node founds the cluster anew, and the others join it, with higher tokens', async () => {
  const before = await grant()
  const busy = await foundAnew('n1', '--yes')
  expect(busy.code).toBe(69)
  expect(busy.stderr).toMatch(/another process.*stop that node/)
  for (const name of cluster.nodes.keys()) await cluster.endNode(name, 'SIGKILL')
  await rm(cluster.dataDir('n3'), { recursive: true })
  const unasked = await foundAnew('n1')
  expect(unasked.code).toBe(64)
  expect(unasked.stderr).toContain('both clusters grant the same locks')
  expect(unasked.stderr).toContain('add --yes to confirm')
  const { code, stderr } = await foundAnew('n1', '--yes')
  expect([code, stderr]).toEqual([0, expect.stringContaining('n1 is the only voter')])
  cluster.startNode('n1')
  await cluster.gathered(['n1'])
  expect(await grant()).toBeGreaterThan(before)
  // One comes back with the folder of the old cluster, the other one has lost it.
  cluster.startNode('n2')
  cluster.startNode('n3')
  await cluster.gathered(['n1', 'n2', 'n3'])
})

test('a folder that is none of a node is refused, and stays as it is', async () => {
  const { code, stderr } = await foundAnew('nowhere', '--yes')
  expect(code).toBe(69)
  expect(stderr).toContain('nowhere is not the data folder of a node')
  expect(await readdir(`${cluster.dataDir('n1')}/..`)).not.toContain('nowhere')
})
