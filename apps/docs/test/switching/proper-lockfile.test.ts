// @module-tag extended
/** from-proper-lockfile.md, with the package proper-lockfile in a temporary folder. */
import {
  existsSync,
  mkdtempSync,
  realpathSync,
  rmdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import lockfile from 'proper-lockfile'
import { describe, expect, onTestFinished, test } from 'vitest'
import * as example from '../../examples/switching/proper-lockfile.ts'
import {
  enter,
  expectBridge,
  expectGuards,
  expectTurns,
  nothing,
  openRoom,
  untilAborted,
} from './room.ts'

/** Two files, and a symbolic link to the first one. */
function makeFiles() {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-lockfile-')))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [path, other, link] = ['data.json', 'other.json', 'link'].map((name) => join(folder, name))
  for (const file of [path, other]) writeFileSync(file, '{}')
  symlinkSync(path, link)
  return { path, other, link }
}

const sides = {
  'proper-lockfile': async (path: string) => ({
    calls: example.withLockfile(path),
    isFree: async (file = path) => !existsSync(`${file}.lock`),
    unlock: (release) => release(),
    late: { code: 'ELOCKED' },
  }),
  async Holdfast(path: string) {
    const room = await openRoom('paths')
    return {
      calls: await example.withHoldfast(room.cluster, path),
      isFree: (file = path) => room.isFree(file),
      unlock: (lock) => lock.unlock(),
      late: { name: 'LockTimeoutError', message: expect.stringContaining('held by first') },
    }
  },
}

describe.each(Object.entries(sides))('%s', (_, open) => {
  test('takes, waits and unlocks, and looks at a lock', async () => {
    const { calls, isFree } = await open(makeFiles().path)
    await expectGuards(calls.run, isFree)
    await expectGuards(calls.run, async () => !(await calls.isLocked()))
    await expectTurns(calls.run, calls.run)
  })

  test('tries once, and waits with a limit', async () => {
    const { calls, unlock, late } = await open(makeFiles().path)
    await unlock(await calls.wait())
    const held = await calls.tryOnce()
    expect(await calls.tryOnce()).toBe(undefined)
    await expect(calls.wait()).rejects.toMatchObject(late)
    await unlock(held)
  })

  test('takes several files', async () => {
    const { path, other } = makeFiles()
    const { calls, isFree } = await open(path)
    for (const file of [path, other]) {
      await expectGuards(
        (work) => calls.several(other, work),
        () => isFree(file),
      )
    }
  })
})

test('proper-lockfile does not wait by default, also for its own lock', async () => {
  const { path } = makeFiles()
  const nested = example.withLockfile(path).run(() => lockfile.lock(path))
  await expect(nested).rejects.toMatchObject({ code: 'ELOCKED' })
})

test('a link is the same lock for proper-lockfile, and for Holdfast only by its real path', async () => {
  const { path, link } = makeFiles()
  await expectTurns(example.withLockfile(path).run, example.withLockfile(link).run)

  const room = await openRoom('paths')
  const holder = await enter((await example.withHoldfast(room.cluster, link)).run)
  expect([await room.isFree(path), await room.isFree(link)]).toEqual([false, true])
  await holder.leave()
})

test('the code that listens for a loss unlocks like any other', async () => {
  const { path } = makeFiles()
  await expectGuards(example.withLockfile(path).hear, async () => !(await lockfile.check(path)))
})

test('proper-lockfile hears of a loss only after another program could have the lock', async () => {
  const { path } = makeFiles()
  const seen: unknown[] = []
  const lose = async (signal) => {
    rmdirSync(`${path}.lock`)
    seen.push(lockfile.checkSync(path), signal.aborted)
    await untilAborted(signal).catch(nothing)
  }
  await expect(example.withLockfile(path).hear(lose)).rejects.toMatchObject({
    code: 'ECOMPROMISED',
  })
  expect(seen).toEqual([false, false])
})

test('only code with both locks excludes the old code and the new', async () => {
  const [{ path }, room] = [makeFiles(), await openRoom('paths')]
  const calls = await example.withHoldfast(room.cluster, path)
  await expectBridge(example.withLockfile(path).run, calls.both, calls.run)
})
