// @module-tag extended
/** With default settings, no machine starts a second cluster, and no command uses two. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { startCommand } from '../support/running.ts'

const token = 'a-token-for-the-clients'
const TOKENS = { HOLDFAST_CLIENT_TOKEN: token, HOLDFAST_PEER_TOKEN: 'a-token-for-the-nodes' }
const holdfast = (...words: string[]) => startCommand(words, TOKENS)

/** Each call is a new machine, with an empty disk and a new address. */
async function machine(name: string, ...flags: string[]) {
  const [port, dataDir] = [await getPort(), join(await folderOfTest(), name)]
  const address = `ws://127.0.0.1:${port}`
  const start = async (...more: string[]) => {
    const own = [`--name=${name}`, `--port=${port}`, '--http-port=0', `--data-dir=${dataDir}`]
    const node = holdfast('node', ...own, ...more)
    const kill = async () => void (node.child.kill('SIGKILL') && (await node.ended))
    onTestFinished(kill)
    await node.said('listens at')
    return kill
  }
  const run = (...words: string[]) => holdfast(...words, '--address', address).ended
  return { address, start, run, kill: await start(...flags) }
}

test('a cluster that init has created survives the replacement of its first machine', async () => {
  const first = await machine('n1')
  const others = [
    await machine('n2', '--join', `--peers=n1=${first.address}`),
    await machine('n3', '--join', `--peers=n1=${first.address}`),
  ]
  expect((await others[0].run('init')).stderr).toContain('n2 needs no init')
  expect(await first.run('init')).toMatchObject({ code: 0 })
  expect((await first.run('init')).stderr).toContain('n1 belongs to a cluster already')
  await using holder = await connect(others[0].address, { token })
  await expect.poll(async () => (await holder.status()).votes?.total).toBe(3)
  await holder.lockspace('s').acquire('a')
  await first.kill()

  const replaced = await machine('n1')
  await using rival = await connect(replaced.address, { token })
  // Longer than the bootstrap wait.
  await delay(13_000)
  expect(rival.canGrant).toBe(false)
  expect((await rival.status()).trouble.help).toContain('holdfast init')
  await replaced.kill()
  await replaced.start('--join', `--peers=n2=${others[0].address}`)
  await rival.ready()
  expect(await rival.lockspace('s').tryAcquire('a')).toBeUndefined()
})

test('a node that has its record needs no init', async () => {
  const node = await machine('n1', '--quick-start')
  await using client = await connect(node.address, { token })
  await client.ready()
  await node.kill()
  await node.start()
  await using next = await connect(node.address, { token })
  expect((await next.lockspace('s').acquire('a')).held).toBe(true)
})

test('the command and the agent refuse two clusters', async () => {
  const nodes = [await machine('n1', '--quick-start'), await machine('n1', '--quick-start')]
  for (const { address } of nodes) {
    await using client = await connect(address, { token })
    await client.ready()
  }
  const both = `--address=${nodes.map(({ address }) => address)}`
  // On a busy machine the second answer may come after the connect. Then it only ends the session.
  const run = () => holdfast('run', both, 'job', '--', 'echo', 'has run').ended
  await expect
    .poll(run)
    .toMatchObject({ code: 69, stdout: '', stderr: expect.stringContaining('two clusters answer') })
  const greet = async () => {
    const agent = holdfast('agent', both)
    agent.child.stdin.write('{"kind":"hello","version":1}\n')
    await agent.said('\n').finally(() => agent.child.kill('SIGKILL'))
    return agent.stdout()
  }
  await expect.poll(greet).toMatch(/refused.*two.+clusters.+answer/)
})
