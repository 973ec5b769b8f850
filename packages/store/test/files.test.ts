import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { followFiles } from '../src/files.ts'

vi.mock('node:fs/promises', { spy: true })

test('the last value counts while a file hangs or is gone, and then the new one', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'files-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'ca')
  writeFileSync(path, 'first')
  const current = followFiles((read) => String(read(path)))
  const hung = Promise.withResolvers()
  vi.mocked(readFile).mockReturnValueOnce(hung.promise)
  writeFileSync(path, 'second')
  expect([await current(), await current()]).toEqual(['first', 'first'])
  hung.resolve(Buffer.from('second'))
  await expect.poll(current).toBe('second')
  rmSync(path)
  expect(await current()).toBe('second')
})
