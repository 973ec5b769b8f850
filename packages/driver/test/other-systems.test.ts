/** Imitates what macOS, Windows and Deno do differently, and watches what the store flushes. */
import { existsSync } from 'node:fs'
import { mkdtemp, open, readdir, realpath, rm } from 'node:fs/promises'
import { Server } from 'node:net'
import { tmpdir, uptime } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { createFileStore } from '../src/index.ts'
import { lockFolder } from '../src/internal.ts'

vi.mock('node:fs', async (original) => ({ ...(await original()), existsSync: vi.fn() }))
vi.mock('node:fs/promises', async (original) => {
  const real = await original<{ open: typeof open }>()
  return { ...real, open: vi.fn(real.open) }
})
vi.mock('node:os', { spy: true })

let folder: string
beforeEach(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'holdfast-')))
})
afterEach(async () => {
  vi.restoreAllMocks()
  vi.resetAllMocks()
  await rm(folder, { recursive: true })
})

function runOn(platform: NodeJS.Platform): void {
  vi.spyOn(process, 'platform', 'get').mockReturnValue(platform)
}

test.for([
  ['darwin', 1, false],
  ['win32', 0.016, false],
  ['linux', 1, false],
  ['linux', 0.01, true],
] as const)('on %s an uptime in steps of %d s counts: %s', async ([platform, step, counts]) => {
  vi.resetModules()
  const { createClockGuard, createSystemClock } = await import('../src/index.ts')
  runOn(platform)
  // The first reading is a whole second on every system.
  let seconds = 500 + step
  vi.mocked(uptime)
    .mockReturnValueOnce(500)
    .mockImplementation(() => seconds)
  const guard = createClockGuard(createSystemClock())
  await new Promise((resolve) => setTimeout(resolve, 110))
  seconds += 3_600
  expect(guard.check() !== undefined).toBe(counts)
})

test.for([60, 90, 200])(
  'without /proc a folder with %i bytes more is locked once',
  async (more) => {
    vi.mocked(existsSync).mockReturnValue(false)
    const listen = vi.spyOn(Server.prototype, 'listen')
    const directory = join(folder, 'é'.repeat(more / 2))
    const lock = await lockFolder(directory)
    await expect(lockFolder(directory)).rejects.toMatchObject({ code: 'locked' })
    await lock.release()
    expect(await readdir(directory)).toEqual([])
    const paths = listen.mock.calls.map(([{ path }]) => path)
    expect(paths.map((path) => Buffer.byteLength(path) < 104)).toEqual([true, true])
    for (const path of paths) await expect(readdir(dirname(path))).rejects.toThrow('ENOENT')
  },
)

test('on Windows the store says at once that it does not work', async () => {
  runOn('win32')
  const opening = createFileStore({ directory: join(folder, 'new') })
  await expect(opening).rejects.toThrow('a data folder does not work on Windows')
  expect(await readdir(folder)).toEqual([])
})

test('a first write flushes the folders above it, and each start flushes both files', async () => {
  const real = await vi.importActual<{ open: typeof open }>('node:fs/promises')
  const flushed: unknown[] = []
  vi.mocked(open).mockImplementation(async (path, ...rest) => {
    const handle = await real.open(path, ...rest)
    return Object.assign(handle, { sync: async () => void flushed.push(path) })
  })
  const directory = join(folder, 'a/b/record')
  const first = await createFileStore({ directory })
  await first.write(1)
  await first.close()
  const above = [join(folder, 'a/b'), join(folder, 'a'), folder]
  expect(flushed.splice(0)).toEqual(expect.arrayContaining(above))
  await (await createFileStore({ directory })).close()
  expect(flushed.slice(0, 2)).toEqual([join(directory, 'record-a'), join(directory, 'record-b')])
})
