import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { folderOfTest } from './folder.ts'

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

test('workers of node:cluster share no port and no folder', async () => {
  const folder = await folderOfTest()
  const shared = [
    { listen: { port: await freePort() } },
    { http: { port: await freePort() } },
    { dataDir: join(folder, 'x'.repeat(100)) },
  ]
  const script = join(import.meta.dirname, 'two-workers.ts')
  const words = ['--conditions=@holdfast/source', script, JSON.stringify(shared)]
  const { stdout } = await promisify(execFile)(process.execPath, words)
  expect(stdout.trim().split('\n')).toEqual([
    expect.stringMatching(/^started \| NodeError.*EADDRINUSE/),
    expect.stringMatching(/^started \| NodeError.*EADDRINUSE/),
    expect.stringMatching(/^started \| NodeError.*another process uses this folder/),
  ])
})
