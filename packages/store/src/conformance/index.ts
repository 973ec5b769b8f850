/** The conformance kit: the tests that every adapter must pass. The kit needs only the contract and vitest. */
import { randomBytes } from 'node:crypto'
import { afterEach, describe, expect, test } from 'vitest'
import type { Store, StoredRecord } from '../store.ts'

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

const RIVALS = 6
const fresh = (): string => randomBytes(16).toString('hex')
const recordOf = (text = '{}'): StoredRecord => ({ stamp: fresh(), text })
const patient = (): AbortSignal => AbortSignal.timeout(60_000)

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
    describe('faults', () => describeFaults(open, fixture))
  })
}

/** The record of a new cluster, through one client. */
interface Place {
  readonly cluster: string
  swap(
    expected: StoredRecord | undefined,
    next: StoredRecord,
    signal?: AbortSignal,
  ): Promise<boolean>
  /** Polls, because reads may be stale. */
  expectRecord(record: StoredRecord | undefined): Promise<void>
}

async function placeIn(store: Store, cluster: string = `kit-${fresh()}`): Promise<Place> {
  await store.check(cluster, patient())
  return {
    cluster,
    swap: (expected, next, signal = patient()) =>
      store.swap(cluster, expected?.stamp, next, signal),
    expectRecord: (record) =>
      expect.poll(() => store.read(cluster, patient()), { timeout: 5_000 }).toEqual(record),
  }
}

function describeRivals(open: Open): void {
  // This test comes first, so that the clients race to make what is missing.
  test('of many clients that start at once, exactly one wins each swap', async () => {
    const cluster = `kit-${fresh()}`
    const places = await Promise.all(Array.from({ length: RIVALS }, () => placeIn(open(), cluster)))
    let record: StoredRecord | undefined
    for (let round = 0; round < 10; round += 1) {
      const records = places.map((_, at) => recordOf(`[${round},${at}]`))
      const won = await Promise.all(
        places.map((place, at) => place.swap(record, records[at] as StoredRecord)),
      )
      expect(won.filter(Boolean)).toHaveLength(1)
      record = records[won.indexOf(true)]
      await places[0]?.expectRecord(record)
    }
  })

  test('one client takes calls that overlap', async () => {
    const place = await placeIn(open())
    const won = await Promise.all(
      Array.from({ length: RIVALS }, () => place.swap(undefined, recordOf())),
    )
    expect(won.filter(Boolean)).toHaveLength(1)
  })
}

function describeSwaps(open: Open): void {
  test('a swap that expects a stamp makes no record', async () => {
    const place = await placeIn(open())
    expect(await place.swap(recordOf(), recordOf())).toBe(false)
    await place.expectRecord(undefined)
  })

  test('only the present stamp replaces a record', async () => {
    const place = await placeIn(open())
    const [first, second] = [recordOf('1'), recordOf('2')]
    expect(await place.swap(undefined, first)).toBe(true)
    expect(await place.swap(first, second)).toBe(true)
    for (const wrong of [undefined, first, { ...second, stamp: second.stamp.slice(0, -1) }]) {
      expect(await place.swap(wrong, recordOf('3'))).toBe(false)
    }
    await place.expectRecord(second)
  })

  test('the stamp and the text change together, whichever client wrote last', async () => {
    const one = await placeIn(open())
    const other = await placeIn(open(), one.cluster)
    let record: StoredRecord | undefined
    for (const [place, text] of [
      [one, '1'],
      [one, '1'],
      [other, '2'],
      [one, '1'],
    ] as const) {
      const next = recordOf(text)
      expect(await place.swap(record, next)).toBe(true)
      record = next
      await place.expectRecord(record)
    }
  })

  test('a long text with any characters comes back unchanged', async () => {
    const place = await placeIn(open())
    const record = recordOf(JSON.stringify({ z: `'"\\;$1 ? % \0 é 鍵 🔒`.repeat(8_000), a: 1.0 }))
    expect(await place.swap(undefined, record)).toBe(true)
    await place.expectRecord(record)
  })

  test('clusters with similar names have records of their own', async () => {
    const [store, stem] = [open(), `kit-${fresh()}`]
    const places = await Promise.all(
      ['', 'a', 'A', '.a', '_'].map((end) => placeIn(store, stem + end)),
    )
    const pairs = places.map((place) => [place, recordOf()] as const)
    for (const [place, record] of pairs) expect(await place.swap(undefined, record)).toBe(true)
    for (const [place, record] of pairs) await place.expectRecord(record)
  })
}

function describeTimeline(open: Open): void {
  test('all clients see one timeline, and a swap for another one writes nothing', async (context) => {
    const [store, other] = [open(), open()]
    const place = await placeIn(store)
    await placeIn(other, place.cluster)
    const id = (await store.timeline?.(patient()))?.id
    if (id === undefined) return context.skip()
    expect(id.length).toBeLessThanOrEqual(128)
    let record: StoredRecord | undefined
    for (const next of [recordOf('1'), recordOf('2')]) {
      expect(await place.swap(record, { ...recordOf(), timeline: fresh() })).toBe(false)
      expect(await place.swap(record, { ...next, timeline: id })).toBe(true)
      record = next
    }
    expect((await other.timeline?.(patient()))?.id).toBe(id)
  })
}

function describeCalls(open: Open, { password }: StoreFixture): void {
  test('a check keeps the record, and a client works again after its close', async () => {
    const store = open()
    const place = await placeIn(store)
    const record = recordOf()
    await place.swap(undefined, record)
    await store.close()
    await store.check(place.cluster, patient())
    await place.expectRecord(record)
  })

  test('a call with an aborted signal rejects, and writes nothing', async () => {
    const store = open()
    const place = await placeIn(store)
    await expect(place.swap(undefined, recordOf(), AbortSignal.abort())).rejects.toThrow()
    await expect(store.read(place.cluster, AbortSignal.abort())).rejects.toThrow()
    expect(await place.swap(undefined, recordOf())).toBe(true)
  })

  test('the description names the store, and no password', () => {
    const { description } = open()
    expect(description).not.toBe('')
    if (password !== undefined) expect(description).not.toContain(password)
  })
}

function describeFaults(open: Open, { crash, freeze }: StoreFixture): void {
  test.runIf(crash)('a write survives a crash, and the client finds the store again', async () => {
    const place = await placeIn(open())
    const record = recordOf()
    expect(await place.swap(undefined, record)).toBe(true)
    await crash?.()
    await place.expectRecord(record)
  })

  test.runIf(freeze)(
    'a swap without an answer rejects at its signal, and blocks no later call',
    async () => {
      const place = await placeIn(open())
      const other = await placeIn(open())
      const thaw = await freeze?.()
      try {
        await expect(place.swap(undefined, recordOf(), AbortSignal.timeout(200))).rejects.toThrow()
      } finally {
        await thaw?.()
      }
      expect(await place.swap(recordOf(), recordOf())).toBe(false)
      expect(await other.swap(undefined, recordOf())).toBe(true)
    },
  )
}
