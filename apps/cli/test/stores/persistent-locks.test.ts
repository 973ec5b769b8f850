// @module-tag slow
/** Persistent locks outlive real processes. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { newFolder } from './servers.ts'
import { startReplica } from './start-replica.ts'

test('they survive the death of their replica, and the crash and the stop of all', async () => {
  const folder = newFolder()
  const start = () => startReplica(join(folder, 'cluster.db'), folder)
  const [first, second] = [await start(), await start()]
  expect(await first.ask('persist a b c')).toBe('true true true')
  await first.stop('SIGKILL')
  expect(await second.ask('try a b c')).toBe('false false false')
  expect([await second.ask('adopt a b'), await second.ask('unlock a')]).toEqual([
    'true true',
    'true',
  ])
  await second.stop('SIGKILL')
  const third = await start()
  expect(await third.ask('try a b c')).toBe('true false false')
  await third.stop('SIGTERM')
  const fourth = await start()
  expect([await fourth.ask('try b c'), await fourth.ask('purge all')]).toEqual(['false false', '2'])
  await fourth.stop('SIGKILL')
  expect(await (await start()).ask('try b c')).toBe('true true')
})
