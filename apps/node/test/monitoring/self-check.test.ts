// @module-tag extended
import { execFileSync } from 'node:child_process'
import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sqlite } from '@holdfast/store-sqlite'
import { expect, test } from 'vitest'
import { createNode } from '../../src/index.ts'

const within15s = { timeout: 15_000 }
const options = { name: 'n1', listen: { port: 0 } }
const faultsAt = (node) => async () =>
  ((await node.status()).impaired ?? []).map((one) => `${one.node} ${one.why}`).join()

async function folder() {
  const path = await mkdtemp(join(tmpdir(), 'holdfast-check-'))
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true }) }
}

test.concurrent('a single node reports a disk that hangs', { timeout: 40_000 }, async ({
  expect,
}) => {
  await using data = await folder()
  await using node = await createNode({ ...options, dataDir: data.path })
  // Opening a pipe blocks in the kernel until somebody reads it.
  const pipe = join(data.path, 'record', 'probe')
  execFileSync('mkfifo', [pipe])
  await expect
    .poll(faultsAt(node), within15s)
    .toBe('n1 cannot write to its disk: the attempt hangs')
  await using _ = await open(pipe, 'r')
  await expect.poll(faultsAt(node), within15s).toBe('')
})

test.concurrent('a node reports that its socket was removed', { timeout: 40_000 }, async ({
  expect,
}) => {
  await using data = await folder()
  const socketPath = join(data.path, 'node.sock')
  await using node = await createNode({ ...options, socketPath })
  await rm(socketPath)
  await expect.poll(faultsAt(node), within15s).toMatch(/^n1 cannot accept a connection: .*ENOENT/)
})

test.concurrent('a node reports that it is full', { timeout: 40_000 }, async ({ expect }) => {
  await using node = await createNode({ ...options, limits: { locksMax: 1 } })
  await using cluster = await node.connect()
  const lock = await cluster.lockspace('s').acquire('a')
  await expect.poll(faultsAt(node), within15s).toMatch(/^n1 is full/)
  await lock.unlock()
  await expect.poll(faultsAt(node), within15s).toBe('')
})

test('the others report a member that cannot use the store', { timeout: 90_000 }, async () => {
  await using data = await folder()
  const path = join(data.path, 'locks.db')
  let isCut = false
  const store = new Proxy(sqlite(path), {
    get(real, key) {
      const value = real[key]
      if (typeof value !== 'function') return value
      const mayFail = key === 'read' || key === 'swap'
      return (...given) =>
        isCut && mayFail ? Promise.reject(new Error('no route')) : value.apply(real, given)
    },
  })
  await using n1 = await createNode({ ...options, store: sqlite(path) })
  await expect.poll(async () => (await n1.status()).state, { timeout: 30_000 }).toBe('member')
  await using n2 = await createNode({ ...options, name: 'n2', store: sqlite(path) })
  await using n3 = await createNode({ ...options, name: 'n3', store })
  for (const node of [n1, n2, n3])
    await expect.poll(async () => (await node.status()).state, { timeout: 30_000 }).toBe('member')
  for (const node of [n1, n2, n3])
    await expect.poll(async () => (await node.status()).missing, within15s).toEqual([])
  isCut = true
  for (const node of [n1, n2])
    await expect.poll(faultsAt(node), within15s).toMatch(/^n3 cannot use the store: .*no route/)
  isCut = false
  await expect.poll(faultsAt(n1), within15s).toBe('')
})
