// @module-tag slow
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { promisify } from 'node:util'
import { createClient } from '@holdfast/client'
import { runOnce, semaphore } from '@holdfast/client/recipes'
import { webLocks } from '@holdfast/client/web-locks'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createNode } from '../../src/index.ts'

const token = 'a-token-for-the-clients'

test.each([0, 60_000])('calls wait for the first node, with mayBlockMs %i', async (mayBlockMs) => {
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  const placeholder = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(placeholder, 'listening')
  const { port } = placeholder.address()
  await using cluster = createClient(`127.0.0.1:${port}`, { token, patienceMs: 0, mayBlockMs })
  const space = cluster.lockspace('s')
  const calls = Promise.all([
    space.request('a', { timeoutMs: 600_000 }, (lock) => lock.held),
    cluster.openLockspace('t', { timeoutMs: 600_000 }).then(Boolean),
    cluster.ready().then(() => true),
    semaphore(space, 'b', { slots: 2 }).request(() => true),
    runOnce(space, 'c', () => true, { atLeastMs: 0, timeoutMs: 600_000 }).then(Boolean),
    webLocks(cluster).request('d', () => true),
  ])
  await expect(cluster.status()).rejects.toMatchObject({ name: 'ConnectError' })
  await expect(space.acquire('f', { timeoutMs: 300 })).rejects.toThrow('no node has answered')
  expect(warn.mock.calls).toEqual([[expect.stringContaining(`:${port}`), 'HoldfastConnectWarning']])
  await promisify(placeholder.close.bind(placeholder))()
  const node = await createNode({
    name: 'n1',
    listen: { port },
    clientToken: token,
    timing: 'wan',
    quickStart: true,
  })
  onTestFinished(() => node.close())
  expect(await calls).toEqual(Array(6).fill(true))
  await using stranger = createClient(node.address, { token: `not-${token}` })
  await expect(stranger.lockspace('s').acquire('a')).rejects.toThrow('is the token right')
})

test('a client that is never used lets its process end', async () => {
  const code = `import { createClient } from '@holdfast/client'
    console.log(createClient('unix:/nonexistent/holdfast.sock').lockspace('s').name)`
  const flags = ['--conditions=@holdfast/source', '--input-type=module', '-e', code]
  const ended = promisify(execFile)(process.execPath, flags, { cwd: import.meta.dirname })
  expect(await ended).toEqual({ stdout: 's\n', stderr: '' })
})
