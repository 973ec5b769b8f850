/** The conformance kit: the tests that every adapter must pass. The kit needs only the contract and vitest. */
import { afterEach, describe, expect, test } from 'vitest'
import type { Store, StoredRecord } from '../store.ts'
import { describeRows } from './rows.ts'
import { fresh, longTimeout, RIVALS, recordOf } from './samples.ts'

/** The adapter under test, and what the kit may do to its store. */
export interface StoreFixture {
  /** Makes one more client of the same store. */
  open(): Store
  /** The password of the store, if it has one. */
  readonly password?: string
  /** Kills the store, and resolves when it serves again. Without it the kit skips that test. */
  crash?(): Promise<void>
  /** Makes writes hang until the kit calls the returned function. Without it the kit skips that test. */
  freeze?(): Promise<() => unknown>
}

/** Makes a client that the kit closes after the test. */
type Open = () => Store

/** Declares the tests of an adapter. Call it at the top of a test file. */
export function describeStore(name: string, fixture: StoreFixture): void {
  describe(name, () => {
    const opened: Store[] = []
    afterEach(() => Promise.all(opened.splice(0).map((store) => store.close())))
    const open = (): Store => {
      const store = fixture.open()
      opened.push(store)
      return store
    }
    describe('rivals', () => describeRivals(open))
    describe('swaps', () => describeSwaps(open))
    describe('timeline', () => describeTimeline(open))
    describe('calls', () => describeCalls(open, fixture))
    describe('rows', () => describeRows(open, fixture.crash))
    describe('faults', () => describeFaults(open, fixture))
  })
}

/** The record of a new cluster, through one client. */
interface RecordHandle {
  readonly cluster: string
  swap(
    expected: StoredRecord | undefined,
    next: StoredRecord,
    signal?: AbortSignal,
  ): Promise<boolean>
  /** Polls, because reads may be stale. */
  expectRecord(record: StoredRecord | undefined): Promise<void>
}

async function handleIn(store: Store, cluster: string = `kit-${fresh()}`): Promise<RecordHandle> {
  await store.check(cluster, longTimeout())
  return {
    cluster,
    swap: (expected, next, signal = longTimeout()) =>
      store.swap(cluster, expected?.stamp, next, signal),
    expectRecord: (record) =>
      expect.poll(() => store.read(cluster, longTimeout()), { timeout: 5_000 }).toEqual(record),
  }
}

function describeRivals(open: Open): void {
  // This test comes first, so that the clients race to make what is missing.
  test('of many clients that start at once, exactly one wins each swap', async () => {
    const cluster = `kit-${fresh()}`
    const handles = await Promise.all(
      Array.from({ length: RIVALS }, () => handleIn(open(), cluster)),
    )
    let record: StoredRecord | undefined
    for (let round = 0; round < 10; round += 1) {
      const records = handles.map((_, at) => recordOf(`[${round},${at}]`))
      const won = await Promise.all(
        handles.map((handle, at) => handle.swap(record, records[at] as StoredRecord)),
      )
      expect(won.filter(Boolean)).toHaveLength(1)
      record = records[won.indexOf(true)]
      await handles[0]?.expectRecord(record)
    }
  })

  test('one client takes calls that overlap', async () => {
    const handle = await handleIn(open())
    const won = await Promise.all(
      Array.from({ length: RIVALS }, () => handle.swap(undefined, recordOf())),
    )
    expect(won.filter(Boolean)).toHaveLength(1)
  })
}

function describeSwaps(open: Open): void {
  test('a swap that expects a stamp makes no record', async () => {
    const handle = await handleIn(open())
    expect(await handle.swap(recordOf(), recordOf())).toBe(false)
    await handle.expectRecord(undefined)
  })

  test('only the present stamp replaces a record', async () => {
    const handle = await handleIn(open())
    const [first, second] = [recordOf('1'), recordOf('2')]
    expect(await handle.swap(undefined, first)).toBe(true)
    expect(await handle.swap(first, second)).toBe(true)
    for (const wrong of [undefined, first, { ...second, stamp: second.stamp.slice(0, -1) }]) {
      expect(await handle.swap(wrong, recordOf('3'))).toBe(false)
    }
    await handle.expectRecord(second)
  })

  test('the stamp and the text change together, whichever client wrote last', async () => {
    const one = await handleIn(open())
    const other = await handleIn(open(), one.cluster)
    let record: StoredRecord | undefined
    for (const [handle, text] of [
      [one, '1'],
      [one, '1'],
      [other, '2'],
      [one, '1'],
    ] as const) {
      const next = recordOf(text)
      expect(await handle.swap(record, next)).toBe(true)
      record = next
      await handle.expectRecord(record)
    }
  })

  test('a long text with any characters comes back unchanged', async () => {
    const handle = await handleIn(open())
    const record = recordOf(JSON.stringify({ z: `'"\\;$1 ? % \0 é 鍵 🔒`.repeat(8_000), a: 1.0 }))
    expect(await handle.swap(undefined, record)).toBe(true)
    await handle.expectRecord(record)
  })

  test('clusters with similar names have records of their own', async () => {
    const [store, stem] = [open(), `kit-${fresh()}`]
    const handles = await Promise.all(
      ['', 'a', 'A', '.a', '_'].map((end) => handleIn(store, stem + end)),
    )
    const pairs = handles.map((handle) => [handle, recordOf()] as const)
    for (const [handle, record] of pairs) expect(await handle.swap(undefined, record)).toBe(true)
    for (const [handle, record] of pairs) await handle.expectRecord(record)
  })
}

function describeTimeline(open: Open): void {
  test('all clients see one timeline, and a swap for another one writes nothing', async (context) => {
    const [store, other] = [open(), open()]
    const handle = await handleIn(store)
    await handleIn(other, handle.cluster)
    const id = (await store.timeline?.(longTimeout()))?.id
    if (id === undefined) return context.skip()
    expect(id.length).toBeLessThanOrEqual(128)
    let record: StoredRecord | undefined
    for (const next of [recordOf('1'), recordOf('2')]) {
      expect(await handle.swap(record, { ...recordOf(), timeline: fresh() })).toBe(false)
      expect(await handle.swap(record, { ...next, timeline: id })).toBe(true)
      record = next
    }
    expect((await other.timeline?.(longTimeout()))?.id).toBe(id)
  })
}

function describeCalls(open: Open, { password }: StoreFixture): void {
  test('a check keeps the record, and a client works again after its close', async () => {
    const store = open()
    const handle = await handleIn(store)
    const record = recordOf()
    await handle.swap(undefined, record)
    await store.close()
    await store.check(handle.cluster, longTimeout())
    await handle.expectRecord(record)
  })

  test('a call with an aborted signal rejects, and writes nothing', async () => {
    const store = open()
    const handle = await handleIn(store)
    await expect(handle.swap(undefined, recordOf(), AbortSignal.abort())).rejects.toThrow()
    await expect(store.read(handle.cluster, AbortSignal.abort())).rejects.toThrow()
    expect(await handle.swap(undefined, recordOf())).toBe(true)
  })

  test('the description names the store, and no password', () => {
    const { description } = open()
    expect(description).not.toBe('')
    if (password !== undefined) expect(description).not.toContain(password)
  })
}

function describeFaults(open: Open, { crash, freeze }: StoreFixture): void {
  test.runIf(crash)('a write survives a crash, and the client finds the store again', async () => {
    const handle = await handleIn(open())
    const record = recordOf()
    expect(await handle.swap(undefined, record)).toBe(true)
    await crash?.()
    await handle.expectRecord(record)
  })

  test.runIf(freeze)(
    'a swap without an answer rejects at its signal, and blocks no later call',
    async () => {
      const handle = await handleIn(open())
      const other = await handleIn(open())
      const thaw = await freeze?.()
      try {
        await expect(handle.swap(undefined, recordOf(), AbortSignal.timeout(200))).rejects.toThrow()
      } finally {
        await thaw?.()
      }
      expect(await handle.swap(recordOf(), recordOf())).toBe(false)
      expect(await other.swap(undefined, recordOf())).toBe(true)
    },
  )
}
