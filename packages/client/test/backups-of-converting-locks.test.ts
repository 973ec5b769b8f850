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
  return { nodes, space, reader, lock, below, converting, [Symbol.asyncDispose]: close }
}

/** A lock in NL on n1 waits for EX behind a reader on n3. Its next backup is still to come. */
async function upgradingAlone() {
  const nodes = new SeveralNodes(['n3', 'n1', 'n2', 'n4'])
  const other = await nodes.connect({ portsMax: 1 })
  const reader = await other.lockspace('s').acquire('a', { mode: 'PR' })
  const cluster = await nodes.connect({ backUpFirst: true })
  const lock = await cluster.lockspace('s').acquire('a', { mode: 'NL', useValue: true })
  const converting = lock.convert('EX')
  const isFree = async () =>
    (await other.lockspace('s').tryAcquire('a', { mode: 'CR' })) !== undefined
  const close = () => Promise.all([cluster.close(), other.close()]).then(() => undefined)
  return { nodes, reader, lock, converting, isFree, [Symbol.asyncDispose]: close }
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

test('the grant and the end of its node come together', async () => {
  await using play = await upgradingAlone()
  const { nodes, reader, lock, converting, isFree } = play
  await until(() => nodes.inherited === 2, 'the second backup')
  nodes.stalls = ({ node }, { kind }) => node === 'n1' && kind === 'completion'
  await reader.unlock()
  const events = nodes.stalled.splice(0).map(([, event]) => event)
  nodes.end(nodes.line(1))
  nodes.line(1).client.onEvents([...events, { kind: 'closed', reason: 'node-stopped' }])
  await converting
  expect([lock.held, lock.mode, await isFree()]).toEqual([true, 'EX', false])
})

test('the grant comes during a move, while the backup in the old mode is on its way', async () => {
  await using play = await upgradingAlone()
  const { nodes, reader, lock, converting, isFree } = play
  const [first, second] = [nodes.line(1), nodes.line(2)]
  nodes.stalls = (line, { kind }) => line === second && kind === 'inherited'
  await until(() => nodes.stalled.length > 0, 'the second backup')
  nodes.stalls = (line, { kind }) => line === first && kind === 'completion'
  await reader.unlock()
  const grant = nodes.stalled.find(([line]) => line === first)?.[1]
  first.client.onEvents([{ kind: 'leaving', forMs: 5_000 }])
  first.client.onEvents(grant === undefined ? [] : [grant])
  nodes.goOn()
  await converting
  await until(() => !first.isOpen, 'the move')
  expect([lock.held, lock.mode, await isFree()]).toEqual([true, 'EX', false])
})

test('a grant that waits for a slow second node holds up no other lock', async () => {
  await using play = await upgrading('NL')
  const { nodes, space, reader, lock } = play
  play.converting.catch(() => undefined)
  nodes.stalls = ({ node }, { kind }) => node === 'n2' && kind === 'completion'
  await reader.unlock()
  await until(() => nodes.stalled.length > 0, 'the end of the backup below')
  const { outcome } = await space.enqueue({ name: 'other', mode: 'EX' }).completion
  expect([outcome, lock.mode]).toEqual(['granted', 'NL'])
})

test('the grant is lost with its node, and the backup has the new mode already', async () => {
  await using play = await upgradingAlone()
  const { nodes, reader, lock, converting, isFree } = play
  await until(() => nodes.line(1).calls.some(({ kind }) => kind === 'convert'), 'the conversion')
  nodes.stalls = ({ node }, { kind }) => node === 'n1' && kind === 'completion'
  await reader.unlock()
  await until(() => nodes.inherited === 2, 'the second backup')
  nodes.cut(nodes.line(1))
  await converting
  expect([lock.held, lock.mode, await isFree()]).toEqual([true, 'EX', false])
})
