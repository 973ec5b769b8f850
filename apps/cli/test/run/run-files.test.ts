// @module-tag extended
/** `holdfast run --fcntl` beside a program with `fileLocks`. */
import { existsSync } from 'node:fs'
import { link, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileIdentity, fileLocks } from '@holdfast/client/files'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { holdfast } from '../support/in-process.ts'
import { startOneNode } from '../support/one-node.ts'
import { startCommand } from '../support/running.ts'

const open = await startOneNode()

async function setUp(options = {}) {
  const path = join(await folderOfTest(), 'data')
  await writeFile(path, '')
  const cluster = await open('editor')
  onTestFinished(() => cluster.close())
  const owner = async () => fileLocks(cluster, options).open(await fileIdentity(path))
  return { path, owner, file: await owner() }
}

/** A run whose command holds the lock until `end`. */
async function hold(...words: string[]) {
  const running = startCommand(['run', ...words, 'sh', '-c', 'echo $HOLDFAST_TOKEN; cat'])
  onTestFinished(() => void running.child.kill())
  await running.said('\n')
  const end = () => running.child.stdin?.end() && running.ended
  return { token: running.stdout().trim(), end }
}

test.each([
  ['write', '--fcntl'],
  ['write', '--file --fcntl --range 99-200'],
  ['write', '-s --start 99'],
  ['read', '--length 1'],
])('a program that has bytes 0 to 99 to %s keeps out %s', async (mode, flags) => {
  const { path, file } = await setUp()
  await link(path, `${path}.link`)
  await file.lock({ mode, length: 100 })
  const { code, stderr } = await holdfast('run', '-n', ...flags.split(' '), `${path}.link`, 'true')
  expect(code).toBe(75)
  expect(stderr.replace(/\s+/g, ' ')).toMatch(
    /data\.link is busy.* editor .*why --space files inode-\d+/,
  )
})

test('a run passes a waiter for a free range, and the program sees exactly its bytes', async () => {
  const { path, file, owner } = await setUp({ lockspace: 'archive' })
  const { token } = await file.lock({ mode: 'write', length: 100 })
  const waiting = (await owner()).lock({ mode: 'write' })
  const run = await hold('-n', '--space', 'archive', '--start', '100', '--length', '50', path)
  expect(BigInt(run.token)).toBeGreaterThan(token)
  expect(await file.test({ mode: 'read' })).toMatchObject({
    mode: 'write',
    start: 100,
    length: 50,
    label: path.slice(-64),
  })
  await file.close()
  expect(await run.end()).toMatchObject({ code: 0, stderr: '' })
  expect((await waiting).token).toBeGreaterThan(BigInt(run.token))
})

test('a shared run on a whole file admits readers, and its lock does not pass to a new file', async () => {
  const { path, file, owner } = await setUp()
  await file.lock({ mode: 'read', start: 5 })
  const run = await hold('-sn', '--fcntl', path)
  expect(await file.tryLock({ mode: 'write', start: 2n ** 62n, length: 1 })).toBeUndefined()
  await file.close()
  await rm(path)
  await writeFile(path, '')
  expect(await (await owner()).tryLock({ mode: 'write' })).toBeDefined()
  expect(await run.end()).toMatchObject({ code: 0 })
})

test.each([
  ['--fcntl --slots 2', 'leave --slots and --mode out'],
  ['--fcntl -m PW', 'leave --slots and --mode out'],
  ['--start 1 --range 1-2', 'give one of them'],
  ['--start 010', 'a leading 0'],
  ['--length 4K', 'without a unit'],
  ['--start 9223372036854775807 --length 2', 'beyond 2^63'],
])('%s is refused, and makes no file', async (flags, words) => {
  const path = join(await folderOfTest(), 'data')
  const { code, stderr } = await holdfast('run', ...flags.split(' '), path, 'true')
  expect([code, existsSync(path)]).toEqual([64, false])
  expect(stderr.replace(/\s+/g, ' ')).toContain(words)
})

test('a file that cannot be made ends with 66', async () => {
  const path = join(await folderOfTest(), 'no', 'data')
  expect(await holdfast('run', '--fcntl', path, 'true')).toMatchObject({ code: 66 })
})
