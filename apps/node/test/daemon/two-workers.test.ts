// @module-tag extended
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import getPort from 'get-port'
import { expect, test } from 'vitest'
import { deadEnd } from '../support/dead-end.ts'
import { folderOfTest } from '../support/folder.ts'

/** How the two workers' starts ended, for each set of options. */
async function startInWorkers(options: readonly object[]): Promise<string[]> {
  const script = fileURLToPath(new URL('./two-workers.ts', import.meta.url))
  const words = ['--conditions=@holdfast/source', script, JSON.stringify(options)]
  const { stdout } = await promisify(execFile)(process.execPath, words)
  return stdout.trim().split('\n')
}

test('workers of node:cluster share no port and no folder', async () => {
  const folder = await folderOfTest()
  const shared = [
    { listen: { port: await getPort() } },
    { http: { port: await getPort() } },
    { dataDir: join(folder, 'x'.repeat(100)) },
  ]
  expect(await startInWorkers(shared.map((one) => ({ ...one, quickStart: true })))).toEqual([
    expect.stringMatching(/^started \| NodeError.*EADDRINUSE/),
    expect.stringMatching(/^started \| NodeError.*EADDRINUSE/),
    expect.stringMatching(/^started \| NodeError.*another process uses this folder/),
  ])
})

test('a worker of node:cluster starts no cluster of its own', async () => {
  const fixed = { listen: { port: await getPort() }, dataDir: await folderOfTest() }
  const peers = [{ node: 'n2', address: deadEnd }]
  const joiner = { peers, peerToken: 'a-token-for-the-nodes', join: true, votes: 0 }
  const refused = expect.stringMatching(/^(NodeError: each worker [^|]*\|? ?){2}$/)
  expect(await startInWorkers([{}, fixed, joiner])).toEqual([refused, refused, 'started | started'])
})
