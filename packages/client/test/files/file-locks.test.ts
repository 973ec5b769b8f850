/** What the comparison with the kernel in the node's tests cannot show: waits, limits, tokens, losses and wrong calls. */
import { link, mkdtemp, open, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createRandom } from '@holdfast/primitives'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { addOne } from '../../examples/edit-records.ts'
import { createCluster } from '../../src/cluster/cluster.ts'
import { FileClosedError, fileIdentity, fileLocks } from '../../src/files/index.ts'
import { SortedRanges } from '../../src/files/sorted-ranges.ts'
import { LockLostError, LockQuotaError } from '../../src/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { TestNode } from '../../src/testing/test-node.ts'
import { turn } from '../support/setting.ts'

const write = (start, length) => ({ mode: 'write', start, ...(length && { length }) })
const read = (start, length) => ({ ...write(start, length), mode: 'read' })

let [cluster, a, b, c] = []
beforeEach(async () => {
  cluster = await testCluster({ name: 'editor' })
  const files = fileLocks(cluster)
  ;[a, b, c] = [
    await files.open('f', { label: 'page 1' }),
    await files.open('f'),
    await files.open('f'),
  ]
})
afterEach(() => cluster.close())

describe('a call that waits', () => {
  test('blocks neither a free range, nor a reader beside a reader', async () => {
    await a.lock(read(0, 100))
    const waiting = b.lock(write(40, 200))
    await turn()
    expect(await c.tryLock(write(150, 10))).toBeTruthy()
    expect(await c.tryLock(read(40, 10))).toBeTruthy()
    await Promise.all([a.unlock({ start: 40 }), c.close()])
    expect(await waiting).toMatchObject(write(40, 200))
  })

  test('does not hold up its own file, and gets only the range that it named', async () => {
    await a.lock(write(0, 10))
    await b.lock(write(10, 10))
    const waiting = a.lock(write(10, 10))
    await turn()
    await a.unlock({ start: 0, length: 5 })
    await a.lock(write(20, 5))
    await c.lock(write(0, 5))
    await b.unlock()
    await waiting
    expect(a.held).toEqual([write(5, 20)])
    expect(await b.test(read(12, 1))).toMatchObject(write(5, 20))
  })

  test('changes nothing when its time is up, and names the range in its way', async () => {
    await b.lock(read(0, 10))
    await b.lock(write(20, 10))
    await a.lock(read(5, 10))
    await a.lock(write(500))
    await expect(b.lock({ ...write(0, 30), timeoutMs: 5 })).rejects.toThrow(
      /timeout; PR is held by editor in the range 5-14 for .* \("page 1"\)$/,
    )
    await expect(b.lock({ ...read(600, 1), timeoutMs: 5 })).rejects.toThrow(/editor from 500 on/)
    expect(b.held).toEqual([read(0, 10), write(20, 10)])
  })

  test('ends with its signal, and with the file', async () => {
    await a.lock(write(0))
    const stop = new AbortController()
    const waits = Promise.allSettled([
      b.lock({ ...write(0), signal: stop.signal }),
      c.lock(read(0)),
    ])
    stop.abort('enough')
    await c.close()
    const [aborted, closed] = await waits
    expect([aborted.reason, FileClosedError.is(closed.reason)]).toEqual(['enough', true])
    await expect(c.unlock()).rejects.toThrow('files/f is closed')
    await a.close()
    expect(await cluster.locks()).toEqual([])
  })
})

test('calls that overlap in time leave merged ranges, and no lock besides', async () => {
  const random = createRandom('overlapping')
  const calls = Array.from({ length: 600 }, async (_, at) => {
    for (let turns = random.below(60); turns > 0; turns -= 1) await turn()
    const [file, start, length] = [[a, b][at % 2], random.below(60), 1 + random.below(9)]
    if (random.chance(1, 3)) await file.unlock({ start, length })
    else await file.tryLock(random.pick([read, write])(start, length))
  })
  await Promise.all(calls)
  const atMaster = (await cluster.locks()).toSorted((x, y) => Number(x.range.start - y.range.start))
  for (const { owner, held } of [a, b]) {
    const own = atMaster.filter((lock) => lock.owner === owner)
    const asHeld = ({ granted, range: { start, end } }) =>
      (granted === 'EX' ? write : read)(Number(start), Number(end - start + 1n))
    expect(own.map(asHeld)).toEqual(held)
    const meets = (one, at) => held[at + 1]?.start === one.start + one.length
    expect(held.filter((one, at) => meets(one, at) && held[at + 1].mode === one.mode)).toEqual([])
    expect(held.length).toBeGreaterThan(2)
  }
})

test('a write lock has a token above those of earlier owners, and a read lock has none', async () => {
  const first = await a.lock(write(0, 100))
  await a.unlock({ start: 40, length: 20 })
  const second = await b.lock(write(40, 20))
  await b.lock(read(40, 20))
  await b.unlock()
  const third = await a.lock(write(40, 20))
  expect([first.token < second.token, second.token < third.token]).toEqual([true, true])
  expect(await a.lock(read(0, 100))).toEqual({ ...read(0, 100), token: undefined })
})

test('`test` tells who is in the way', async () => {
  await a.lock(write(2n ** 62n))
  expect(await a.test(write(0))).toBeUndefined()
  expect(await b.test(read(0))).toEqual({
    ...write(2n ** 62n),
    owner: a.owner,
    label: 'page 1',
    program: { name: 'editor' },
  })
})

test('a loss aborts the signal, ends the waiting calls, and stays', async () => {
  await a.lock(write(0, 10))
  await a.unlock({ start: 4, length: 2 })
  const waiting = b.lock(write(0)).catch((error) => error)
  const { signal } = a
  await cluster.makeLost('files', 'f')
  expect([LockLostError.is(signal.reason), a.held]).toEqual([true, []])
  await expect(a.lock(write(50, 1))).rejects.toBe(signal.reason)
  await expect(a.unlock()).rejects.toBe(signal.reason)
  await a.close()
  expect(await waiting).toMatchObject(write(0))
  expect([b.signal.aborted, c.signal.aborted]).toEqual([false, false])
})

describe('with a node whose calls the test sees', () => {
  /** `rounds` counts how often the client sends after it has heard an answer. */
  async function watched() {
    const node = new TestNode()
    const seen = { rounds: 0, isAnswered: true, isFull: false, now: 0 }
    const openPort = async () => {
      const port = node.openPort()
      let client = { onEvents: (_) => undefined }
      const send = (call) => {
        if (seen.isAnswered) seen.rounds += 1
        seen.isAnswered = false
        const refusal = { kind: 'completion', outcome: 'refused', code: 'quota', reason: 'full' }
        if (call.kind !== (seen.isFull ? 'request' : seen.refuses)) port.send(call)
        else
          queueMicrotask(() => client.onEvents([{ ...refusal, call: call.call, lock: call.lock }]))
      }
      const onEvents = (events) => {
        seen.isAnswered = true
        client.onEvents(events)
      }
      const receive = (given) => {
        client = given
        port.receive({ ...given, onEvents })
      }
      return { ...port, send, receive }
    }
    const own = await createCluster({ openPort, clock: { now: () => seen.now, jumps: () => 0 } })
    onTestFinished(() => own.close())
    const file = await fileLocks(own).open('f')
    await file.lock(write(10, 10))
    await file.lock(read(30, 10))
    seen.rounds = 0
    return { seen, file, own }
  }

  test.each([
    ['the end', { start: 15 }, [write(10, 10)]],
    ['the middle', { start: 12, length: 2 }, [write(10, 10), read(30, 10)]],
  ])('a refused unlock of %s leaves the bytes in `held`', async (_, range, held) => {
    const { seen, file, own } = await watched()
    seen.refuses = 'convert'
    await expect(file.unlock(range)).rejects.toThrow('full')
    expect(file.held).toMatchObject(held)
    expect(await own.locks()).toHaveLength(held.length)
  })

  test.each([
    ['a free range', 1, (file) => file.lock(write(50, 5))],
    ['a range that it has', 0, (file) => file.lock(write(12, 2))],
    ['more beside a range', 1, (file) => file.lock(write(20, 5))],
    ['a range for writing', 1, (file) => file.lock(write(30, 10))],
    ['a range for reading', 1, (file) => file.lock(read(10, 10))],
    ['an unlock of two ends', 1, (file) => file.unlock({ start: 15, length: 20 })],
    ['an unlock of all', 1, (file) => file.unlock()],
    ['a test', 1, (file) => file.test(write(0))],
    ['a split', 2, (file) => file.unlock({ start: 12, length: 2 })],
    ['another mode at an end', 2, (file) => file.lock(read(10, 2))],
    ['another mode in the middle', 2, (file) => file.lock(read(12, 2))],
  ])('%s takes %i round trips', async (_, rounds, call) => {
    const { seen, file } = await watched()
    await call(file)
    expect(seen.rounds).toBe(rounds)
  })

  test('a split that the node has no room for changes nothing', async () => {
    const { seen, file, own } = await watched()
    seen.isFull = true
    await expect(file.unlock({ start: 12, length: 2 })).rejects.toThrow(LockQuotaError)
    await expect(file.lock(write(32, 2))).rejects.toThrow(LockQuotaError)
    expect(file.held).toEqual([write(10, 10), read(30, 10)])
    expect((await own.locks()).map(({ range }) => range.end)).toEqual([19n, 39n])
  })

  test('a program that has stalled sees no range, before any timer fires', async () => {
    const { seen, file } = await watched()
    const { signal } = file
    seen.now = 100_000
    expect([file.held, LockLostError.is(signal.reason)]).toEqual([[], true])
  })
})

test.each([
  [{ start: -1 }, RangeError, 'start -1 must be a whole number from 0'],
  [{ length: -1n }, RangeError, 'length -1n must be'],
  [{ start: 1.5 }, RangeError, 'start 1.5 must be a whole number'],
  [{ start: 2 ** 53 }, RangeError, 'a bigint from 2^53 on'],
  [{ length: Number.POSITIVE_INFINITY }, RangeError, 'length Infinity'],
  [{ start: '7' }, RangeError, "start '7'"],
  [{ start: null }, RangeError, 'start null'],
  [{ start: 2n ** 63n }, RangeError, 'beyond 2^63'],
  [{ start: 2n ** 63n - 1n, length: 2 }, RangeError, 'beyond 2^63'],
  [{ end: 9 }, TypeError, 'end'],
  [{ mode: 'EX' }, TypeError, 'mode'],
])('%o is refused, and changes nothing', async (wrong, type, words) => {
  await a.lock(write(0, 10))
  for (const call of ['lock', 'tryLock', 'test', 'unlock']) {
    const error = await a[call](call === 'unlock' ? wrong : { mode: 'read', ...wrong }).catch(
      (e) => e,
    )
    expect([error.constructor, error.message]).toEqual([type, expect.stringContaining(words)])
  }
  expect(a.held).toEqual([write(0, 10)])
})

test('all paths to a file have one identity, so edit-records.ts loses no update', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const [file, hard, soft, other] = ['file', 'hard', 'soft', 'other'].map((name) =>
    join(folder, name),
  )
  await Promise.all([writeFile(file, new Uint8Array(16)), writeFile(other, '')])
  await Promise.all([link(file, hard), symlink(file, soft)])
  await using handle = await open(file)
  const names = await Promise.all([file, hard, soft, handle, other].map(fileIdentity))
  expect(names.map((name) => name === names[0])).toEqual([true, true, true, true, false])
  await Promise.all([file, hard, soft, file].map((path) => addOne(cluster, path, 8)))
  expect((await readFile(file)).readBigUint64LE(8)).toBe(4n)
})

test('sorted ranges find what an array finds, over many chunks', () => {
  const random = createRandom('chunks')
  const sorted = new SortedRanges()
  const slots = []
  for (let step = 0; step < 6_000; step += 1) {
    const at = random.below(2_000)
    if (slots[at] !== undefined) sorted.delete(slots[at])
    slots[at] =
      slots[at] || step > 4_000 ? undefined : { start: BigInt(3 * at), end: BigInt(3 * at + 1) }
    if (slots[at] !== undefined) sorted.add(slots[at])
    if (step % 20 !== 0) continue
    const start = BigInt(random.below(6_000))
    const end = start + BigInt(random.below(900))
    const near = (one) => one !== undefined && one.end >= start - 1n && one.start <= end + 1n
    expect(sorted.around({ start, end })).toEqual(slots.filter(near))
  }
  expect(sorted.all()).toEqual(slots.filter(Boolean))
})
