/** Conversions and adoptions keep their limits while their node does not answer. A call in doubt says so. */
import { expect, test } from 'vitest'
import {
  type Lock,
  LockHasChildrenError,
  LockInDoubtError,
  LockTimeoutError,
  LockUnlockedError,
} from '../../src/index.ts'
import { pause, SeveralNodes, until } from '../support/several-nodes.ts'

/** Most of these tests wait for a timeout, so they wait together. */
const it = test.concurrent

/** The node grants the next conversion, and its answer is late. */
async function slowNode() {
  const nodes = new SeveralNodes(['n1'])
  const cluster = await nodes.connect({ portsMax: 1 })
  const space = cluster.lockspace('s')
  const lock = await space.acquire('a', { mode: 'PR' })
  nodes.stalls = (_, { kind }) => kind === 'completion'
  return { nodes, space, lock, [Symbol.asyncDispose]: () => cluster.close() }
}

it('the call ends at its time limit, and the client undoes the late grant', async () => {
  await using play = await slowNode()
  const { nodes, space, lock } = play
  await expect(lock.convert('EX', { timeoutMs: 1 })).rejects.toThrow(LockTimeoutError)
  nodes.goOn()
  await space.acquire('a', { mode: 'PR' })
  expect([lock.held, lock.mode]).toEqual([true, 'PR'])
})

it('the call ends with its signal, and the next conversion comes after the undoing', async () => {
  await using play = await slowNode()
  const { nodes, space, lock } = play
  const impatience = new AbortController()
  const converting = lock.convert('EX', { signal: impatience.signal })
  impatience.abort('enough')
  await expect(converting).rejects.toBe('enough')
  await expect(lock.convert('PW', { timeoutMs: 1 })).rejects.toThrow(LockTimeoutError)
  const next = lock.convert('PW')
  nodes.goOn()
  await next
  expect(await space.tryAcquire('a', { mode: 'PR' })).toBe(undefined)
  expect(lock.mode).toBe('PW')
})

it('the client does not undo a conversion that the program makes right after an abort', async () => {
  await using play = await slowNode()
  const { nodes, space, lock } = play
  const aborted = lock.convert('EX', { signal: AbortSignal.timeout(1) }).catch(() => undefined)
  await until(() => nodes.line(0).calls.some(({ kind }) => kind === 'cancel'), 'the cancel')
  const next = lock.convert('EX')
  await aborted
  nodes.goOn()
  await next
  expect(await space.tryAcquire('a', { mode: 'PR' })).toBe(undefined)
  expect(lock.mode).toBe('EX')
})

async function doubtOf(converting: Promise<void>): Promise<LockInDoubtError> {
  const error = await converting.catch((reason: unknown) => reason)
  if (LockInDoubtError.is(error)) return error
  throw new Error(`the conversion ended with ${error}`)
}

it('a conversion that gives something up is in doubt at its time limit', async () => {
  await using play = await slowNode()
  const { nodes, lock } = play
  const { outcome } = await doubtOf(lock.convert('CW', { timeoutMs: 1 }))
  expect([lock.held, lock.mode]).toEqual([true, 'CR'])
  const next = lock.convert('PW')
  nodes.goOn()
  expect(await outcome).toBe('granted')
  await next
  expect(lock.mode).toBe('PW')
})

it('a conversion that writes a value is in doubt when its signal aborts', async () => {
  await using play = await slowNode()
  const { nodes, space } = play
  nodes.goOn()
  const lock = await space.acquire('b', { useValue: true })
  nodes.stalls = (_, { kind }) => kind === 'completion'
  const value = Uint8Array.of(7)
  const { outcome } = await doubtOf(lock.convert('NL', { value, signal: AbortSignal.timeout(1) }))
  nodes.goOn()
  expect(await outcome).toBe('granted')
  expect((await space.acquire('b', { useValue: true })).value?.bytes).toEqual(value)
})

it('a conversion waits for all earlier ones that are in doubt', async () => {
  await using play = await slowNode()
  const { nodes, lock } = play
  const [first] = await Promise.all([
    doubtOf(lock.convert('PW', { timeoutMs: 1 })),
    doubtOf(lock.convert('EX', { timeoutMs: 1 })),
  ])
  const later = nodes.stalled.splice(1)
  nodes.goOn()
  nodes.stalled.push(...later)
  await first.outcome
  await pause(1)
  await expect(lock.convert('NL', { timeoutMs: 1 })).rejects.toThrow(LockTimeoutError)
  expect(nodes.line(0).calls.filter(({ kind }) => kind === 'convert')).toHaveLength(2)
})

it('a purge without an answer says that it is in doubt', async () => {
  await using play = await slowNode()
  const { nodes, space } = play
  nodes.stalls = (_, { kind }) => kind === 'purged'
  const purging = space.purge()
  await until(() => nodes.stalled.length > 0, 'the purge')
  nodes.line(0).client.onClose('cut')
  await expect(purging).rejects.toMatchObject({
    isInDoubt: true,
    message: expect.stringContaining('may have freed the orphans'),
  })
})

it('an adoption ends at its time limit, and the orphan stays', async () => {
  await using play = await slowNode()
  const { nodes, space, lock } = play
  nodes.goOn()
  await lock.handle.unlock({ orphan: true })
  nodes.stalls = (_, { kind }) => kind === 'completion'
  const adopting = space.acquireOrphan('a', { mode: 'PR', timeoutMs: 1 })
  await expect(adopting).rejects.toThrow(LockTimeoutError)
  nodes.goOn()
  expect(await space.tryAcquire('a')).toBe(undefined)
  expect((await space.acquireOrphan('a', { mode: 'PR' })).held).toBe(true)
})

it('the client undoes the late grant also behind an unlock that the node refuses', async () => {
  await using play = await slowNode()
  const { nodes, space, lock } = play
  const below = space.acquire('b', { parent: lock })
  await expect(lock.convert('EX', { timeoutMs: 1 })).rejects.toThrow(LockTimeoutError)
  const unlocking = lock.unlock()
  nodes.goOn()
  await expect(unlocking).rejects.toThrow(LockHasChildrenError)
  await below
  expect(lock.mode).toBe('PR')
})

it('an unlock ends a conversion that waits for the undoing', async () => {
  await using play = await slowNode()
  const { nodes, lock } = play
  await expect(lock.convert('EX', { timeoutMs: 1 })).rejects.toThrow(LockTimeoutError)
  const next = lock.convert('NL')
  lock.release()
  nodes.goOn()
  await expect(next).rejects.toThrow(LockUnlockedError)
})

it.each([
  ['before', (lock: Lock) => [lock.convert('PW'), lock.convert('EX', { timeoutMs: 1 })]],
  ['after', (lock: Lock) => [lock.convert('EX', { timeoutMs: 1 }), lock.convert('PW')]],
])('the client undoes no conversion that the program has made %s the late one', async (_, both) => {
  await using play = await slowNode()
  const { nodes, space, lock } = play
  const ends = both(lock).map((converting) => converting.catch(() => undefined))
  await Promise.race(ends)
  nodes.goOn()
  await Promise.all(ends)
  await space.acquire('other')
  expect(await space.tryAcquire('a', { mode: 'PR' })).toBe(undefined)
})
