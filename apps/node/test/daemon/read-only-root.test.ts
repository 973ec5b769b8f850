// @module-tag extended
/** A single-node cluster can write only its data folder. */
import { connect } from '@holdfast/client'
import { expect, test, vi } from 'vitest'
import { createNode, type NodeEvent } from '../../src/index.ts'
import { bootstrapDelayMs } from '../../src/run/bootstrap-delay.ts'
import { folderOfTest } from '../support/folder.ts'

// The folders for marks may exist, but take no file.
vi.mock('node:fs/promises', async (original) => {
  const real = await original<typeof import('node:fs/promises')>()
  const refuse = (path: string): void => {
    if (/\/holdfast(-\d+)?(\/\d+\.(mark|token).*)?$/.test(path)) throw new Error(`EROFS: ${path}`)
  }
  return {
    ...real,
    access: async (path: string, mode?: number) => refuse(path) ?? real.access(path, mode),
    open: async (path: string, ...rest: []) => refuse(path) ?? real.open(path, ...rest),
  }
})

const token = 'a-token-for-the-clients'

test('a program keeps its lock over a restart, and a start on an empty folder waits', async () => {
  const dataDir = `${await folderOfTest()}/n1`
  const events: NodeEvent[] = []
  const onEvent = (event: NodeEvent): void => void events.push(event)
  const options = { name: 'n1', dataDir, clientToken: token, limits: { drainMs: 50 }, onEvent }
  await using before = await createNode({ ...options, listen: { port: 0 }, quickStart: true })
  await using program = await connect(before.address, { token })
  const lock = await program.lockspace('s').acquire('a')
  await before.leave()
  await before.close()
  const kinds = events.map(({ kind }) => kind)
  expect(kinds).toEqual(expect.arrayContaining(['token-not-published', 'locks-saved']))
  expect(kinds).not.toContain('store-failed')
  const port = Number(new URL(before.address).port)
  await using _ = await createNode({ ...options, listen: { port } })
  await program.lockspace('s').acquire('b')
  expect(lock.held).toBe(true)
  expect(await bootstrapDelayMs(options)).toBeGreaterThan(10_000)
})
