/** A lock has a backup again while its conversion waits. */
import { describe, expect, test } from 'vitest'
import type { LockMode } from '../src/index.ts'
import { SeveralNodes, until } from './several-nodes.ts'

/** The lock of a program on n1 and n2 waits for EX behind a reader on n3. */
async function upgrading(mode: LockMode, options = {}) {
  const nodes = new SeveralNodes(['n3', 'n1', 'n2'])
  const other = await nodes.connect({ portsMax: 1 })
  const reader = await other.lockspace('s').acquire('a', { mode: 'PR' })
  const cluster = await nodes.connect({ backUpFirst: true, ...options })
  const space = cluster.lockspace('s')
  const lock = await space.acquire('a', { mode })
  const below = await space.acquire('b', { parent: lock })
  const converting = lock.convert('EX')
  await until(() => nodes.inherited === 4, 'the second backups')
  const close = () => Promise.all([cluster.close(), other.close()]).then(() => undefined)
  return { nodes, reader, lock, below, converting, [Symbol.asyncDispose]: close }
}

describe.each<LockMode>(['NL', 'PR'])('a lock in %s', (mode) => {
  test('survives the death of its node, with its conversion and the lock below it', async () => {
    await using play = await upgrading(mode)
    const { nodes, reader, lock, below, converting } = play
    nodes.cut(nodes.line(1))
    await reader.unlock()
    await converting
    expect([lock.held, lock.mode, below.held]).toEqual([true, 'EX', true])
  })

  test('has a backup in the new mode when the conversion ends', async () => {
    await using play = await upgrading(mode)
    const { nodes, reader, lock, converting } = play
    await reader.unlock()
    await converting
    nodes.cut(nodes.line(1))
    await lock.convert('PW')
    await using third = await nodes.connect({ portsMax: 1 })
    expect(await third.lockspace('s').tryAcquire('a', { mode: 'PR' })).toBe(undefined)
  })
})

test('the program hears of no grant while it could go on with a backup in the old mode', async () => {
  await using play = await upgrading('NL')
  const { nodes, reader, lock, converting } = play
  nodes.stalls = ({ node }, { kind }) => node === 'n2' && kind === 'completion'
  await reader.unlock()
  await until(() => nodes.stalled.length > 0, 'the end of the backup below')
  expect(lock.mode).toBe('NL')
  nodes.goOn()
  await converting
  expect(lock.mode).toBe('EX')
})
