import {
  chmod,
  mkdir,
  mkdtemp,
  readFile,
  rm,
  stat,
  symlink,
  utimes,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import {
  loopbackPort,
  publishLoopbackToken,
  readLoopbackToken,
  tokenFolders,
} from '../src/loopback-token.ts'

// This test plays the time of the module.
vi.mock('@holdfast/transport/timers', () => globalThis)

/** No node listens there, so these tests touch nobody's token. */
const PORT = 9
const address = `ws://127.0.0.1:${PORT}`
let folder: string
let withdraw: () => Promise<void>

/** The environment of a login session. */
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'holdfast-token-'))
  vi.stubEnv('XDG_RUNTIME_DIR', folder)
  vi.stubEnv('TMPDIR', folder)
  withdraw = await publishLoopbackToken(PORT, 'secret')
})
afterEach(async () => {
  vi.useRealTimers()
  await withdraw()
  vi.unstubAllEnvs()
  await rm(folder, { recursive: true, force: true })
})

test('a token is found by the port, readable by its user only, and taken away again', async () => {
  const path = join(folder, 'holdfast', `${PORT}.token`)
  expect((await stat(path)).mode & 0o777).toBe(0o600)
  expect(await readLoopbackToken(address)).toBe('secret')
  expect(await readLoopbackToken(`ws://localhost:${PORT}`)).toBe('secret')
  expect(await readLoopbackToken('ws://127.0.0.1:10')).toBeUndefined()
  await withdraw()
  expect(await readLoopbackToken(address)).toBeUndefined()
})

test('a token is found from cron, from another folder for temporary files, and after a logout', async () => {
  vi.stubEnv('XDG_RUNTIME_DIR', undefined)
  expect(await readLoopbackToken(address)).toBe('secret')
  vi.stubEnv('TMPDIR', join(folder, 'other'))
  expect(await readLoopbackToken(address)).toBe('secret')
  await rm(folder, { recursive: true })
  expect(await readLoopbackToken(address)).toBe('secret')
})

test('a token is written again after the system has removed it', async () => {
  await withdraw()
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  withdraw = await publishLoopbackToken(PORT, 'secret')
  const paths = tokenFolders().map((one) => join(one, `${PORT}.token`))
  await Promise.all(paths.map((path) => rm(path, { force: true })))
  expect(await readLoopbackToken(address)).toBeUndefined()
  vi.advanceTimersByTime(2_000)
  await expect.poll(() => readLoopbackToken(address)).toBe('secret')
  // The system removes old files, so the file must stay young, too.
  const path = join(folder, 'holdfast', `${PORT}.token`)
  await vi.waitFor(() => utimes(path, 1, 1), 300_000)
  vi.advanceTimersByTime(10 * 60_000)
  await expect.poll(async () => (await stat(path)).mtimeMs).toBeGreaterThan(1_000)
})

test('the newest token counts', async () => {
  const later = await publishLoopbackToken(PORT, 'second')
  await mkdir(join(folder, 'dead', 'holdfast'), { recursive: true, mode: 0o700 })
  const old = join(folder, 'dead', 'holdfast', `${PORT}.token`)
  await writeFile(old, 'of a node that was killed', { mode: 0o600 })
  await utimes(old, 1, 1)
  vi.stubEnv('XDG_RUNTIME_DIR', join(folder, 'dead'))
  expect(await readLoopbackToken(address)).toBe('second')
  vi.stubEnv('XDG_RUNTIME_DIR', folder)
  await later()
})

test('a token is never sent to another machine', async () => {
  expect(await readLoopbackToken(`ws://example.org:${PORT}`)).toBeUndefined()
  expect(await readLoopbackToken('not an address')).toBeUndefined()
})

test('a file that others can read or that is a link is not believed', async () => {
  const path = join(folder, 'holdfast', `${PORT}.token`)
  await writeFile(path, 'planted')
  await chmod(path, 0o644)
  expect(await readLoopbackToken(address)).toBe('secret')
  await rm(path)
  await writeFile(join(folder, 'elsewhere'), 'planted', { mode: 0o600 })
  await symlink(join(folder, 'elsewhere'), path)
  expect(await readLoopbackToken(address)).toBe('secret')
})

test('a node that lost its port to another leaves the token of the other alone', async () => {
  const other = await publishLoopbackToken(PORT, 'second')
  await withdraw()
  expect(await readFile(join(folder, 'holdfast', `${PORT}.token`), 'utf8')).toBe('second')
  await other()
})

test('ports of addresses', () => {
  expect(loopbackPort('ws://[::1]:9')).toBe(9)
  expect(loopbackPort('ws://127.0.0.1')).toBe(80)
  expect(loopbackPort('ws://10.0.0.1:9')).toBeUndefined()
})

test('without user numbers, as on Windows, only the temporary folder of the user counts', async () => {
  const geteuid = vi.spyOn(process, 'geteuid').mockReturnValue(undefined as never)
  onTestFinished(() => geteuid.mockRestore())
  expect(tokenFolders()).toEqual([join(folder, 'holdfast')])
  withdraw = await publishLoopbackToken(PORT, 'the-token-of-all-clients')
  // Windows shows these modes, whoever may read the file.
  await chmod(join(folder, 'holdfast', `${PORT}.token`), 0o666)
  expect(await readLoopbackToken(address)).toBe('the-token-of-all-clients')
})
