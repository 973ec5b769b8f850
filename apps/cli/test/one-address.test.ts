/** A program that was given one address finds the other nodes by itself. */
import { connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'
import type { Running } from './running.ts'

const names = ['n1', 'n2', 'n3']
const cluster = await startPlayCluster({ nodes: names.length })
const [first = ''] = cluster.addresses

/** A busy machine may need more time for the backup than the command waits. */
async function runWithBackup(): Promise<Running> {
  for (let tries = 0; tries < 20; tries += 1) {
    const work = ['sh', '-c', 'echo begun; read line']
    const run = cluster.holdfast(['run', '--verbose', 'job', ...work], { HOLDFAST_ADDRESS: first })
    await run.said('begun')
    if (run.stderr().includes('it has a backup')) return run
    run.child.stdin?.end('\n')
    await run.ended
  }
  throw new Error('no command began with a backup')
}

test.each(['SIGKILL', 'SIGTERM'] as const)(
  'a command that has just begun keeps its lock when its node gets %s',
  async (signal) => {
    const run = await runWithBackup()
    await cluster.restartNode('n1', signal)
    const other = await cluster.holdfast(['run', '--no-wait', 'job', 'true']).ended
    expect(other.stderr).toContain('job')
    expect(other.code).toBe(75)
    run.child.stdin?.end('\n')
    expect(await run.ended).toMatchObject({ code: 0 })
  },
)

test('a program that computes right after its grant keeps the lock when its node restarts', async () => {
  const options = { cluster: 'play', token: cluster.access.token, mayBlockMs: 60_000 }
  await using program = await connect(first, options)
  const space = program.lockspace('test')
  // The second session is open after this, however busy the machine is.
  await space.request('early', (lock) => expect.poll(() => lock.backUp()).toBe(true))
  const lock = await space.acquire('computes')
  const ending = cluster.endNode('n1', 'SIGTERM')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 8_000)
  expect(lock.held).toBe(true)
  await lock.unlock()
  await ending
  cluster.startNode('n1')
  await cluster.gathered(names)
})

test('a lock moves on a second time while the first node is still away', async () => {
  await using program = await connect(first, { cluster: 'play', token: cluster.access.token })
  const lock = await program.lockspace('test').acquire('moves')
  const visited = new Set<string | undefined>()
  while (visited.size < 2) {
    visited.add(program.node)
    await cluster.endNode(program.node, 'SIGTERM')
    await program.ready()
  }
  expect(lock.held).toBe(true)
  await lock.unlock()
})
