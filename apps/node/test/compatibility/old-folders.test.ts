// @module-tag slow
/** Today's nodes start on the data folders that the releases wrote (`../folders/write-folders.ts`). */
import { createHash } from 'node:crypto'
import { cpSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { createFileStore } from '@holdfast/driver'
import type { View } from '@holdfast/membership'
import type { DurableRecord } from '@holdfast/membership/internal'
import { afterAll, expect, test, vi } from 'vitest'
import { openStoppedNode } from '../../src/daemon/stopped-node.ts'
import { createNode, type Node, type NodeOptions } from '../../src/index.ts'
import { MemoryNodes, names } from '../support/memory-nodes.ts'

vi.setConfig({ maxConcurrency: 8 })

const fixtures = join(import.meta.dirname, '../folders')
const scratch = await mkdtemp(join(tmpdir(), 'holdfast-old-'))
afterAll(() => rm(scratch, { recursive: true }))

let copies = 0
function copyOf(folder: string): string {
  copies += 1
  const copy = join(scratch, `${copies}`)
  cpSync(folder, copy, { recursive: true, filter: (path) => !path.endsWith('.sock') })
  return copy
}

const textOf = (...path: string[]): string => readFileSync(join(...path), 'utf8').trim()
const lastTokenOf = (folder: string): bigint => BigInt(textOf(folder, 'last-fencing-token'))
/** Before the log of reservations, only the shutdown of a single node saved an orphan. */
const hasLog = (folder: string): boolean => globSync(`${folder}/*/record/reservations`).length > 0

type Stored = DurableRecord & { view: View }

/** Reads a record, and may replace it. */
async function recordOf(dataDir: string, change?: (record: Stored) => unknown): Promise<Stored> {
  const store = await createFileStore({ directory: join(dataDir, 'record') })
  const { value } = store.loaded as { value: Stored }
  if (change !== undefined) await store.write(change(value))
  await store.close()
  return value
}

async function identityOf(dataDir: string) {
  const { cluster, node, storageId, view } = await recordOf(copyOf(dataDir))
  const ids = view.names.map(({ node, id }) => ({ node, id }))
  const disks = view.voters.map(({ node, storageId }) => ({ node, storageId }))
  return { cluster, node, storageId, clusterId: view.clusterId, ids, disks }
}

function startAlone(folder: string, options: Partial<NodeOptions> = {}): Promise<Node> {
  return createNode({ name: 'n1', listen: { port: 0 }, dataDir: join(folder, 'n1'), ...options })
}

/** On a busy machine, a node with the fast timing may lose its lease meanwhile. */
async function tokenBy(node: Node, take): Promise<bigint | undefined> {
  try {
    await using cluster = await node.connect()
    await using lock = await take(cluster.lockspace('old'))
    return lock.token
  } catch (error) {
    if (!/authority-lost/.test(String(error))) throw error
    return await tokenBy(node, take)
  }
}

const nextToken = (node: Node, name = 'orphan') => tokenBy(node, (space) => space.acquire(name))
const adoptedToken = (node: Node) => tokenBy(node, (space) => space.acquireOrphan('orphan'))

test.concurrent.for(globSync('*/one-*', { cwd: fixtures }))('%s', async (name, { expect }) => {
  const written = join(fixtures, name)
  const folder = copyOf(written)
  {
    await using node = await startAlone(folder)
    const token = textOf(written, 'n1/client-token')
    await using cluster = await connect(node.address, { token })
    const space = cluster.lockspace('old')
    // The first 0.1.0 saved no locks.
    if (hasLog(written) || (name.endsWith('one-stopped') && !name.startsWith('320cae5')))
      await (await space.acquireOrphan('orphan')).unlock()
    expect((await space.acquire('orphan')).token).toBeGreaterThan(lastTokenOf(written))
  }
  expect(await identityOf(join(folder, 'n1'))).toEqual(await identityOf(join(written, 'n1')))
})

const ofThree = globSync('*/{three,up}-*', { cwd: fixtures })
test.concurrent.for(ofThree)('%s', async (name, { expect }) => {
  const written = join(fixtures, name)
  const folder = copyOf(written)
  await using cluster = new MemoryNodes()
  const timing = name.includes('up-') ? 'fast' : 'default'
  const nodes: Node[] = []
  for (const node of names) {
    nodes.push(await cluster.start(node, { dataDir: join(folder, node), timing }))
  }
  const free = hasLog(written) ? 'free' : 'orphan'
  for (const node of nodes)
    expect(await nextToken(node, free)).toBeGreaterThan(lastTokenOf(written))
  if (hasLog(written)) expect(await adoptedToken(nodes[0])).toBeGreaterThan(lastTokenOf(written))
  await cluster.close()
  for (const node of names) {
    expect(await identityOf(join(folder, node))).toEqual(await identityOf(join(written, node)))
  }
})

test.concurrent('tokens rise where those of 320cae5 were ahead of the time of day', async () => {
  const folder = copyOf(join(fixtures, '320cae5/one-killed'))
  const epoch = 4_000_000
  await recordOf(join(folder, 'n1'), (old) => ({ ...old, view: { ...old.view, epoch } }))
  await using node = await startAlone(folder, { timing: 'fast' })
  expect(await nextToken(node)).toBeGreaterThanOrEqual(BigInt(epoch + 1) << 40n)
})

test.concurrent('a survivor of 320cae5 founds its cluster anew', async () => {
  const folder = copyOf(join(fixtures, '320cae5/three-killed'))
  {
    await using stopped = await openStoppedNode(join(folder, 'n1'))
    expect(stopped.voters).toEqual(names)
    await stopped.foundAnew()
  }
  const { view } = await recordOf(join(folder, 'n1'))
  expect(BigInt(view.founded + view.epoch) << 28n).toBeGreaterThan(lastTokenOf(folder))
})

test('a migration that ends in the middle of any write, or after it, loses nothing', async () => {
  const written = join(fixtures, '320cae5/one-killed')
  const folder = copyOf(written)
  const crashes: string[] = []
  const handle = await open(import.meta.filename)
  await handle.close()
  const files = Object.getPrototypeOf(handle)
  const { write, sync } = files
  const crash = <Result>(result: Result): Result => {
    crashes.push(copyOf(folder))
    return result
  }
  vi.spyOn(files, 'write').mockImplementation(function (this: unknown, ...given) {
    const [bytes, from, length, at] = given as [Buffer, number, number, number]
    if (from > 0) return write.call(this, ...given)
    return write.call(this, bytes, from, length >> 1, at).then(crash)
  })
  vi.spyOn(files, 'sync').mockImplementation(function (this: unknown) {
    return sync.call(this).then(crash)
  })
  {
    await using node = await startAlone(folder, { timing: 'fast' })
    await nextToken(node)
  }
  vi.restoreAllMocks()
  // The opening and at least two records: each has two files, and each file two moments.
  expect(crashes.length).toBeGreaterThanOrEqual(12)
  const identity = await identityOf(join(written, 'n1'))
  const startAgain = async (crashed: string): Promise<void> => {
    {
      await using node = await startAlone(crashed, { timing: 'fast' })
      expect(await nextToken(node)).toBeGreaterThan(lastTokenOf(written))
    }
    expect(await identityOf(join(crashed, 'n1'))).toEqual(identity)
    expect(textOf(crashed, 'n1/client-token')).toBe(textOf(written, 'n1/client-token'))
  }
  await Promise.all(crashes.map(startAgain))
})

/** Gives a record file the format 2. */
function raiseHeader(path: string, { withSum }: { withSum: boolean }): void {
  const bytes = readFileSync(path)
  bytes.writeUInt32BE(2, 8)
  const sum = createHash('sha256').update(bytes.subarray(8, 24)).update(bytes.subarray(56))
  if (withSum) sum.digest().copy(bytes, 24)
  writeFileSync(path, bytes)
}

const later: Record<string, (dataDir: string) => unknown> = {
  'the record': (dataDir) => recordOf(dataDir, () => ({ format: 2, all: 'is different' })),
  'one file': (dataDir) => raiseHeader(join(dataDir, 'record/record-b'), { withSum: true }),
  'both files, with another sum': (dataDir) => {
    for (const file of 'ab') raiseHeader(join(dataDir, `record/record-${file}`), { withSum: false })
  },
}

test.for(Object.keys(later))('a later format of %s is refused, and stays as it is', async (of) => {
  const folder = copyOf(join(fixtures, '57f3d7ca/one-killed'))
  const dataDir = join(folder, 'n1')
  await later[of]?.(dataDir)
  await rm(join(dataDir, 'client-token'))
  writeFileSync(join(dataDir, 'record/lock-0123456789abcdef.sock'), '')
  const contents = () =>
    globSync(`${dataDir}/**`).map((path) => {
      const found = statSync(path)
      return [path, found.mtimeMs, found.isFile() && readFileSync(path, 'hex')]
    })
  const before = contents()
  const refusal = /written by a newer release.*format 2/
  await expect(startAlone(folder)).rejects.toThrow(refusal)
  await expect(openStoppedNode(dataDir)).rejects.toThrow(refusal)
  expect(contents()).toEqual(before)
})
