// @module-tag slow
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import getPort from 'get-port'
import { expect, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'

test('workers of node:cluster share no port and no folder', async () => {
  const folder = await folderOfTest()
  const shared = [
    { listen: { port: await getPort() } },
    { http: { port: await getPort() } },
    { dataDir: join(folder, 'x'.repeat(100)) },
  ]
  const script = fileURLToPath(new URL('./two-workers.ts', import.meta.url))
  const words = ['--conditions=@holdfast/source', script, JSON.stringify(shared)]
  const { stdout } = await promisify(execFile)(process.execPath, words)
  expect(stdout.trim().split('\n')).toEqual([
    expect.stringMatching(/^started \| NodeError.*EADDRINUSE/),
    expect.stringMatching(/^started \| NodeError.*EADDRINUSE/),
    expect.stringMatching(/^started \| NodeError.*another process uses this folder/),
  ])
})
