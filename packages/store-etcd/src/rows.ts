/** Keeps each row of a record in a key of its own. */
import type { Store, StoredRecord, StoredRow } from '@holdfast/store'
import type { Gateway } from './gateway.ts'
import {
  decode,
  encode,
  hasStamp,
  keysOf,
  put,
  rangesOf,
  recordIn,
  type TxnAnswer,
} from './keys.ts'

/** With a fixed width, keys sort as their slots do. */
const SLOT_DIGITS = 7

export function rowCalls(
  gateway: Gateway,
  stemOf: (name: string) => string,
  lastWrites: Map<string, StoredRecord>,
): Pick<Store, 'readRows' | 'swapRows'> {
  return {
    async readRows(name, { from, to }, signal) {
      const stem = stemOf(name)
      const range = { request_range: { key: rowKey(stem, from), range_end: rowKey(stem, to) } }
      // With authentication, etcd denies an empty range.
      const success = [...rangesOf(stem), ...(from < to ? [range] : [])]
      const answer = await gateway.call<TxnAnswer>('/v3/kv/txn', { success }, signal)
      const rows = (answer.responses?.[2]?.response_range?.kvs ?? []).map(({ key, value }) => ({
        slot: Number(decode(key).slice(-SLOT_DIGITS)),
        text: decode(value),
      }))
      return { record: recordIn(answer, stem, lastWrites.get(name)), rows }
    },
    async swapRows(name, expected, { stamp, text, rows }, signal) {
      const stem = stemOf(name)
      const [stampKey, recordKey] = keysOf(stem)
      const success = [
        put(stampKey, stamp),
        put(recordKey, text),
        ...rows.map((row) => changeOf(stem, row)),
      ]
      const body = { compare: hasStamp(stem, expected), success }
      const { succeeded = false } = await gateway.call<TxnAnswer>('/v3/kv/txn', body, signal)
      if (succeeded) lastWrites.set(name, { stamp, text })
      return succeeded
    },
  }
}

function rowKey(stem: string, slot: number): string {
  return encode(`${stem}rows/${String(slot).padStart(SLOT_DIGITS, '0')}`)
}

function changeOf(stem: string, { slot, text }: StoredRow): object {
  const key = rowKey(stem, slot)
  return text === '' ? { request_delete_range: { key } } : put(key, text)
}
