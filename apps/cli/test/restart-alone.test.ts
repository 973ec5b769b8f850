/** A cluster of one node restarts, under a command that runs and one that waits. */
import { expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'

const cluster = await startPlayCluster({ nodes: 1 })

async function queues(): Promise<readonly string[]> {
  await using client = await cluster.connect()
  const all: string[] = []
  for await (const { queue, token = '' } of client.locks({ scope: 'cluster' })) {
    all.push(`${queue} ${token}`)
  }
  return all
}

test('the running command keeps its lock and its token, and the waiting one runs after it', async () => {
  const running = cluster.holdfast(['run', 'job', 'sh', '-c', 'read line; echo $HOLDFAST_TOKEN'])
  await expect.poll(queues).toHaveLength(1)
  const waiting = cluster.holdfast(['run', 'job', 'echo', 'next'])
  await expect.poll(queues).toHaveLength(2)
  const before = await queues()

  expect(await cluster.restartNode('n1', 'SIGTERM')).toBe('exit code 0')
  await expect.poll(queues).toEqual(before)

  running.child.stdin?.end('go on\n')
  const [first, second] = await Promise.all([running.ended, waiting.ended])
  expect([first.code, first.stderr, second.code, second.stdout]).toEqual([0, '', 0, 'next\n'])
  expect(before[0]).toBe(`granted ${first.stdout.trim()}`)
})

test('the running command keeps its lock over a crash of the node, and the waiting one runs after it', async () => {
  const running = cluster.holdfast(['run', 'job', 'sh', '-c', 'echo begun; read line'])
  await new Promise((resolve) => running.child.stdout?.once('data', resolve))
  const waiting = cluster.holdfast(['run', 'job', 'echo', 'next'])
  await expect.poll(queues).toHaveLength(2)

  await cluster.restartNode('n1', 'SIGKILL')
  await expect.poll(queues).toEqual([expect.stringMatching(/^granted/), 'waiting '])

  running.child.stdin?.end('go on\n')
  const [first, second] = await Promise.all([running.ended, waiting.ended])
  expect([first.code, first.stderr, second.code, second.stdout]).toEqual([0, '', 0, 'next\n'])
})
