// @module-tag extended
/** What becomes of each kind of lock when its process blocks, is killed, or ends. */
import { existsSync, mkdtempSync, rmdirSync, rmSync, utimesSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { startPostgres } from '@holdfast/servers'
import { Redis } from 'ioredis'
import lockfile from 'proper-lockfile'
import { expect, onTestFinished, test } from 'vitest'
import { type Program, startProgram } from '../program.ts'
import { nothing, openRoom } from './room.ts'
import { needPostgres, needRedis, startRedis } from './servers.ts'

async function startHolder(kind: string, place: string, then = 'blocks'): Promise<Program> {
  const holder = startProgram(fileURLToPath(new URL('holder.ts', import.meta.url)), [
    kind,
    place,
    then,
  ])
  onTestFinished(() => kill(holder))
  await holder.said(/^held$/)
  return holder
}

async function kill(holder: Program): Promise<void> {
  holder.kill('SIGKILL')
  await holder.ended
}

/** Blocks a program past its `mayBlockMs`. A holder that was started before has then blocked for longer. */
async function outlastHoldfast(): Promise<void> {
  const room = await openRoom()
  await startHolder('mayBlockMs', room.node.address)
  await room.others.request('bounded', nothing)
}

/** A folder to lock. */
function makePath(): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-holders-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return mkdtempSync(join(folder, 'data-'))
}

test('a lock stays while its program blocks, and ends with a kill', async () => {
  const room = await openRoom()
  const holder = await startHolder('holdfast', room.node.address)
  await outlastHoldfast()
  expect(await room.isFree('plain')).toBe(false)
  await kill(holder)
  await room.others.request('plain', { timeoutMs: 30_000 }, nothing)
})

test('a redlock stays while its program blocks, and after a kill', async (context) => {
  needRedis(context)
  const server = await startRedis()
  const redis = new Redis(server.url)
  onTestFinished(() => redis.quit().then(server.stop))
  const holder = await startHolder('redlock', server.url)
  await outlastHoldfast()
  await kill(holder)
  expect(await redis.exists('order/42')).toBe(1)
})

test('an advisory lock stays while its program blocks, and ends with a kill', async (context) => {
  needPostgres(context)
  const server = await startPostgres()
  onTestFinished(() => server.stop())
  const isFree = async () => (await server.sql('select pg_try_advisory_lock(42) as free'))[0].free
  const holder = await startHolder('advisory', server.urlOf())
  await outlastHoldfast()
  expect(await isFree()).toBe(false)
  await kill(holder)
  await expect.poll(() => isFree()).toBe(true)
})

test('the directory of a blocked or killed program stays until it is 10 s old', async () => {
  const path = makePath()
  await kill(await startHolder('lockfile', path))
  // The test sets the age, so that the speed of the machine does not count.
  const isLockedAt = (ageMs: number): boolean => {
    const touched = new Date(Date.now() - ageMs)
    utimesSync(`${path}.lock`, touched, touched)
    return lockfile.checkSync(path)
  }
  expect([isLockedAt(3_500), isLockedAt(10_500)]).toEqual([true, false])
})

test('an unheard loss ends a process with proper-lockfile', async () => {
  const path = makePath()
  const holder = await startHolder('lockfile', path, 'serves')
  rmdirSync(`${path}.lock`)
  expect(await holder.ended).toBe(1)
  expect(holder.lines.join()).toContain('ECOMPROMISED')
})

test('at the end of its script, a process stays alive only with Holdfast', async () => {
  const [room, path] = [await openRoom(), makePath()]
  await startHolder('holdfast', room.node.address, 'ends')
  const holder = await startHolder('lockfile', path, 'ends')
  expect([await holder.ended, existsSync(`${path}.lock`)]).toEqual([0, false])
  expect(await room.isFree('plain')).toBe(false)
})
