// @module-tag extended
/** A program with one `unix:` address keeps its locks when its node goes, as it does with any other address. */
import { once } from 'node:events'
import { mkdir, symlink } from 'node:fs/promises'
import { connect as connectSocket, createServer } from 'node:net'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { sqlite } from '@holdfast/store-sqlite'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createNode, type Node } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'
import { patient } from '../support/memory-nodes.ts'

const token = 'a-token-for-the-clients'

async function twoNodes(onStore = false) {
  const folder = join(await folderOfTest(), 'a b')
  await mkdir(folder)
  const nodes: Node[] = []
  for (const name of ['n1', 'n2']) {
    const peers = nodes.map(({ name: node, address }) => ({ node, address }))
    const membership = onStore
      ? { store: sqlite(join(folder, 'h.db')) }
      : { peers, join: peers.length > 0, peerToken: 'a-token-for-the-nodes', ...patient }
    const place = { listen: { port: 0 }, socketPath: join(folder, `${name}.sock`) }
    const node = await createNode({
      name,
      clientToken: token,
      quickStart: true,
      ...place,
      ...membership,
    })
    onTestFinished(() => node.close())
    nodes.push(node)
    await using own = await node.connect()
    await own.ready()
  }
  return { first: nodes[0] as Node, folder, path: join(folder, 'n1.sock') }
}

async function expectMove(first: Node, address: string, options = {}): Promise<void> {
  await using cluster = await connect(address, options)
  const lock = await cluster.lockspace('s').acquire('a')
  expect(cluster.node).toBe('n1')
  const leaving = first.leave({ permanent: true })
  await expect.poll(() => cluster.node, { timeout: 30_000 }).toBe('n2')
  await leaving
  expect(lock.signal.aborted).toBe(false)
  await lock.unlock()
}

describe.skipIf(process.platform === 'win32')('a session at a socket', () => {
  test('moves, with a blank in the path', async () => {
    const { first, path } = await twoNodes()
    await expectMove(first, `unix:${path}`)
  })

  test('moves on a store, with %20 in the path', async () => {
    const { first, path } = await twoNodes(true)
    await expectMove(first, `unix://${encodeURI(path)}`)
  })

  test('moves in a thread, with a link in the path', async () => {
    const { first, folder } = await twoNodes()
    await symlink(folder, `${folder}.link`)
    await expectMove(first, `unix:${folder}.link/n1.sock`, { token, mayBlockMs: 60_000 })
  })

  test('does not trust the ports on loopback behind a relay, and says so', async () => {
    const { path } = await twoNodes()
    await using relay = createServer((near) => {
      const far = connectSocket(path).on('error', () => near.destroy())
      near
        .on('error', () => far.destroy())
        .pipe(far)
        .pipe(near)
    })
    await once(relay.listen(`${path}2`), 'listening')
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    await using cluster = await connect(`unix:${path}2`, { token })
    await cluster.lockspace('s').acquire('a')
    await expect
      .poll(() => warn.mock.calls, { timeout: 30_000 })
      .toEqual([[expect.any(String), 'HoldfastOneNodeWarning']])
  })
})
