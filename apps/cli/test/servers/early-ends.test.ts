// @module-tag extended
/** A real daemon keeps its ticket, its marker and its orphan through starts that end early. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { connect, handOver, OrphanNotFoundError, redeem } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { newFolder } from '../stores/servers.ts'
import { type Running, startCommand } from '../support/running.ts'

const token = 'a-token-for-the-clients'

async function end({ child, ended }: Running, signal: NodeJS.Signals): Promise<void> {
  child.kill(signal)
  await ended
}

test.each(['--data-dir=', '--store=sqlite:'])('with %sPATH', { timeout: 300_000 }, async (flag) => {
  const [folder, port, httpPort] = [newFolder(), await getPort(), await getPort()]
  const args = ['node', '--name=n1', `--port=${port}`, `--http-port=${httpPort}`, '--quick-start']
  const start = (...more: string[]): Running => {
    const env = { HOLDFAST_CLIENT_TOKEN: token }
    const node = startCommand([...args, flag + join(folder, 'data'), ...more], env)
    onTestFinished(() => end(node, 'SIGKILL'))
    return node
  }
  const serve = async () => {
    const node = start()
    await node.said('is active')
    const cluster = await connect(`ws://127.0.0.1:${port}`, { token })
    onTestFinished(() => cluster.close())
    return { node, cluster, space: cluster.lockspace('s') }
  }
  const nightly = { dueAt: Date.now(), atLeastMs: 3_600_000 }
  const isSingle = flag === '--data-dir='

  const first = await serve()
  const ticket = await handOver(await first.space.acquire('order'), { withinMs: 3_600_000 })
  await runOnce(first.space, 'nightly', () => undefined, nightly)
  await (await first.space.acquire('left')).handle.unlock({ orphan: true })
  await first.cluster.close()
  await end(first.node, 'SIGTERM')

  const refused = [['--tls-cert=/dev/null', '--tls-key=/dev/null']]
  if (isSingle) refused.push(['--timing=fast'], ['--session-timeout-ms=5000'], ['--cluster=other'])
  for (const more of refused) expect((await start(...more).ended).code, String(more)).not.toBe(0)
  const squatter = createServer().listen(port, '127.0.0.1')
  await once(squatter, 'listening')
  expect((await start().ended).code).toBe(1)
  await once(squatter.close(), 'close')
  for (const line of ['listens at', 'is active']) {
    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      const node = start()
      await node.said(line)
      await end(node, signal)
    }
  }

  const second = await serve()
  expect(await runOnce(second.space, 'nightly', () => undefined, nightly)).toBe(false)
  await (await redeem(second.space, ticket)).unlock()
  if (isSingle) await (await second.space.acquireOrphan('left')).unlock()
  await second.space.purge()
  await end(second.node, 'SIGKILL')

  const { space } = await serve()
  await expect(redeem(space, ticket)).rejects.toThrow(OrphanNotFoundError)
  await expect(space.acquireOrphan('left')).rejects.toThrow(OrphanNotFoundError)
  expect(await runOnce(space, 'nightly', () => undefined, nightly)).toBe(false)
})
