/** A program that was given one address finds the other nodes by itself. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'

const names = ['n1', 'n2', 'n3']
const cluster = await startPlayCluster({ nodes: names.length })
const [first = ''] = cluster.addresses

async function end(name: string | undefined, signal: NodeJS.Signals): Promise<void> {
  const node = cluster.nodes.get(name ?? '')
  node?.kill(signal)
  await node?.gone
}

async function sessionsOf(observer: Cluster, pid: number | undefined): Promise<number> {
  let count = 0
  for await (const { program } of observer.sessions()) if (program.pid === pid) count += 1
  return count
}

test.each(['SIGKILL', 'SIGTERM'] as const)(
  'a running command keeps its lock when its node gets %s',
  async (signal) => {
    await using rival = await cluster.connect(2)
    const work = ['sh', '-c', 'echo begun; read line']
    const run = cluster.holdfast(['run', 'job', ...work], { HOLDFAST_ADDRESS: first })
    await run.said('begun')
    if (signal === 'SIGKILL') {
      await expect.poll(() => sessionsOf(rival, run.child.pid)).toBe(2)
      // The backup follows with the next ping.
      await delay(1_500)
    }
    await end('n1', signal)
    cluster.startNode('n1')
    await cluster.gathered(names)
    const other = await cluster.holdfast(['run', '--no-wait', 'job', 'true']).ended
    expect(other.stderr).toContain('job')
    expect(other.code).toBe(75)
    run.child.stdin?.end('\n')
    expect(await run.ended).toMatchObject({ code: 0 })
  },
)

test('a lock moves on a second time while the first node is still away', async () => {
  await using program = await connect(first, { cluster: 'play', token: cluster.access.token })
  const lock = await program.lockspace('test').acquire('moves')
  const visited = new Set<string | undefined>()
  while (visited.size < 2) {
    visited.add(program.node)
    await end(program.node, 'SIGTERM')
    await program.ready()
  }
  expect(lock.held).toBe(true)
  await lock.unlock()
})
