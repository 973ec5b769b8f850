/** Neither a hung file system nor a full pool may stop the thread that reads a token. */
import { lstatSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { isPoolFull, runOutsidePool } from '@holdfast/transport/internal'
import { expect, onTestFinished, test, vi } from 'vitest'
import { publishLoopbackToken, readLoopbackToken } from '../src/loopback-token.ts'

vi.mock('node:fs', { spy: true })
vi.mock('node:fs/promises', { spy: true })
vi.mock('@holdfast/transport/internal', { spy: true })

const path = `/nowhere/${process.pid}.sock`

/** Returns a function that ends the hang. */
async function hangNextRead(isFull: boolean) {
  onTestFinished(await publishLoopbackToken(path, 'secret'))
  const hang = Promise.withResolvers()
  onTestFinished(hang.resolve)
  vi.clearAllMocks()
  vi.mocked(isPoolFull).mockResolvedValue(isFull)
  vi.mocked(open).mockReturnValueOnce(hang.promise)
  return hang.resolve
}

test('a hung file system takes one thread of the pool, and gets no synchronous call', async () => {
  const end = await hangNextRead(false)
  const reads = [path, `${path}2`].map((one) => readLoopbackToken(`unix:${one}`))
  await expect.poll(() => isPoolFull).toHaveBeenCalledTimes(2)
  expect(open).toHaveBeenCalledOnce()
  expect(lstatSync).not.toHaveBeenCalled()
  end()
  expect(await Promise.all(reads)).toEqual(['secret', undefined])
})

test('a token is read while the pool is full', async () => {
  await hangNextRead(true)
  expect(await readLoopbackToken(`unix:${path}`)).toBe('secret')
})

test('a hung file system gets no synchronous call while the pool is full', async () => {
  await hangNextRead(true)
  const hang = Promise.withResolvers()
  vi.mocked(runOutsidePool).mockReturnValueOnce(hang.promise)
  const read = readLoopbackToken(`unix:${path}`)
  await expect.poll(() => runOutsidePool).toHaveBeenCalled()
  expect(lstatSync).not.toHaveBeenCalled()
  hang.resolve()
  expect(await read).toBe('secret')
})
