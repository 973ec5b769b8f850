/** The tests of `readRows` and `swapRows`. They are skipped for a store that has neither. */
import { beforeEach, expect, test } from 'vitest'
import type { Store, StoredRecord, StoredRow } from '../store.ts'
import { fresh, longTimeout, RIVALS, recordOf } from './samples.ts'

const SLOT_MAX = 2_097_151

/** The rows of a new cluster, through one client. */
interface RowsHandle {
  readonly cluster: string
  swap(
    expected: StoredRecord | undefined,
    next: StoredRecord,
    rows: readonly StoredRow[],
    signal?: AbortSignal,
  ): Promise<boolean>
  /** Polls, because reads may be stale. */
  expectRows(
    record: StoredRecord | undefined,
    rows: readonly StoredRow[],
    from?: number,
    to?: number,
  ): Promise<void>
}

const rowsAt = (slots: readonly number[], text = 'row'): readonly StoredRow[] =>
  slots.map((slot) => ({ slot, text: text && `${text} ${slot}` }))

async function handleIn(given: Store, cluster: string = `kit-${fresh()}`): Promise<RowsHandle> {
  const [store, name] = [given as Required<Store>, `${cluster}.tickets`]
  // A node checks only the name of its cluster.
  await store.check(cluster, longTimeout())
  const read = async (from: number, to: number): Promise<unknown> => {
    const { record, rows } = await store.readRows(name, { from, to }, longTimeout())
    const filled = rows.filter(({ text }) => text !== '').sort((a, b) => a.slot - b.slot)
    return [record, await store.read(name, longTimeout()), filled]
  }
  return {
    cluster,
    swap: (expected, next, rows, signal = longTimeout()) =>
      store.swapRows(name, expected?.stamp, { ...next, rows }, signal),
    expectRows: (record, rows, from = 0, to = 1_000) =>
      expect.poll(() => read(from, to), { timeout: 5_000 }).toEqual([record, record, rows]),
  }
}

export function describeRows(open: () => Store, crash: (() => Promise<void>) | undefined): void {
  beforeEach((context) => {
    const { readRows, swapRows } = open()
    if (!(readRows || swapRows)) context.skip()
  })
  describeContent(open)
  describeAtomicity(open)

  test.runIf(crash)('rows survive a crash', async () => {
    const [handle, head] = [await handleIn(open()), recordOf()]
    expect(await handle.swap(undefined, head, rowsAt([0]))).toBe(true)
    await crash?.()
    await handle.expectRows(head, rowsAt([0]))
  })
}

function describeContent(open: () => Store): void {
  test('a write replaces or frees its own rows, and keeps the others', async () => {
    const handle = await handleIn(open())
    const [first, second, third] = [recordOf('1'), recordOf('2'), recordOf('3')]
    await handle.swap(undefined, first, rowsAt([0, 1, 2]))
    await handle.swap(first, second, [...rowsAt([0, 7], ''), ...rowsAt([1], 'new')])
    await handle.swap(second, third, [])
    await handle.expectRows(third, [...rowsAt([1], 'new'), ...rowsAt([2])])
  })

  test('a read has exactly the slots of its range and its name', async () => {
    const [handle, head] = [await handleIn(open()), recordOf()]
    const other = await handleIn(open(), `${handle.cluster}.tickets1`)
    await handle.swap(undefined, head, rowsAt([1, 2, 9, 10, 11, 100, SLOT_MAX]))
    await other.swap(undefined, recordOf(), rowsAt([2, 3], 'other'))
    await handle.expectRows(head, rowsAt([2, 9, 10]), 2, 11)
    await handle.expectRows(head, [], 1, 1)
    await handle.expectRows(head, rowsAt([SLOT_MAX]), SLOT_MAX, SLOT_MAX + 1)
  })

  test('100 long rows come back unchanged', async () => {
    const text = JSON.stringify(`'"\\;$1 ? % \0`.repeat(70))
    const [handle, head] = [await handleIn(open()), recordOf(text)]
    const rows = rowsAt([...new Array(100).keys()], text)
    expect(await handle.swap(undefined, head, rows)).toBe(true)
    await handle.expectRows(head, rows)
  })
}

function describeAtomicity(open: () => Store): void {
  test('of many clients, only the winner of a swap writes rows', async () => {
    const reader = await handleIn(open())
    const handles = await Promise.all(
      Array.from({ length: RIVALS }, () => handleIn(open(), reader.cluster)),
    )
    let head: StoredRecord | undefined
    for (const from of [0, 10, 20]) {
      const heads = handles.map(() => recordOf())
      const won = await Promise.all(
        handles.map((one, at) => one.swap(head, heads[at] as StoredRecord, rowsAt([from + at]))),
      )
      expect(won.filter(Boolean)).toHaveLength(1)
      head = heads[won.indexOf(true)]
      await reader.expectRows(head, rowsAt([from + won.indexOf(true)]), from)
    }
  })

  test('a wrong stamp, another timeline or an aborted signal writes no row', async () => {
    const store = open()
    const [handle, head, rows] = [await handleIn(store), recordOf(), rowsAt([0])]
    const timeline = (await store.timeline?.(longTimeout()))?.id
    expect(await handle.swap(recordOf(), head, rows)).toBe(false)
    await expect(handle.swap(undefined, head, rows, AbortSignal.abort())).rejects.toThrow()
    if (timeline !== undefined)
      expect(await handle.swap(undefined, { ...head, timeline: fresh() }, rows)).toBe(false)
    await handle.expectRows(undefined, [])
    expect(await handle.swap(undefined, { ...head, timeline }, rows)).toBe(true)
  })
}
