import { execFileSync } from 'node:child_process'
import { createWriteStream } from 'node:fs'
import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { readClientSettings, readPemFile, readTextFile, readTokenFile } from '../src/internal.ts'

const folder = await mkdtemp(join(tmpdir(), 'holdfast-text-'))
afterAll(() => rm(folder, { recursive: true }))
const onUnix = it.skipIf(process.platform === 'win32')

const readSettings = (path: string) =>
  readClientSettings({ HOLDFAST_CLIENT_SETTINGS: path }, { warn: () => undefined })
const readers = [
  ['a text', '16 MiB', readTextFile],
  ['a token', '64 KiB', readTokenFile],
  ['a certificate', '1 MiB', readPemFile],
  ['settings', '64 KiB', readSettings],
] as const

it('reads a file at its limit, and refuses one more byte', async () => {
  const path = join(folder, 'edge')
  await writeFile(path, 'abcde')
  expect(await readTextFile(path, { bytesMax: 5 })).toBe('abcde')
  await expect(readTextFile(path, { bytesMax: 4 })).rejects.toThrow(
    `${path} is larger than 4 bytes: shorten it, or name another file`,
  )
})

onUnix.each(readers)('refuses %s beyond %s, in a file or a device', async (what, size, read) => {
  const path = join(folder, what)
  await writeFile(path, '')
  await truncate(path, 2 ** 32)
  await expect(read(path)).rejects.toThrow(`${path} is larger than ${size}`)
  await expect(read('/dev/zero')).rejects.toThrow(`/dev/zero is larger than ${size}`)
})

onUnix('reads a pipe, and refuses a long one whose writer stays', async () => {
  const path = join(folder, 'pipe')
  execFileSync('mkfifo', [path])
  createWriteStream(path).end('a-token\n')
  expect(await readTokenFile(path)).toBe('a-token')
  const writer = createWriteStream(path).on('error', () => undefined)
  writer.write('x'.repeat(100_000))
  await expect(readTokenFile(path)).rejects.toThrow('is larger than 64 KiB')
  writer.destroy()
})
