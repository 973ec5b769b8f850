/** The keys of a record, and the parts of transactions on them. A stem is `PREFIX/NAME/`. */
import { type StoredRecord, StoreSetupError } from '@holdfast/store'

export interface TxnAnswer {
  readonly succeeded?: boolean
  readonly responses?: readonly {
    readonly response_range?: {
      readonly kvs?: readonly { readonly key: string; readonly value?: string }[]
    }
  }[]
}

export const encode = (text: string): string => Buffer.from(text).toString('base64')
export const decode = (base64 = ''): string => Buffer.from(base64, 'base64').toString()
export const keysOf = (stem: string): readonly [stamp: string, record: string] => [
  encode(`${stem}stamp`),
  encode(`${stem}record`),
]
export const rangesOf = (stem: string): readonly object[] =>
  keysOf(stem).map((key) => ({ request_range: { key } }))
export const put = (key: string, text: string): object => ({
  request_put: { key, value: encode(text) },
})

/** Compares stamps rather than revisions, which repeat after a snapshot restore. */
export function hasStamp(stem: string, expected: string | undefined): readonly object[] {
  const keys = keysOf(stem)
  return expected === undefined
    ? keys.map((key) => ({ key, target: 'CREATE', create_revision: 0 }))
    : [{ key: keys[0], target: 'VALUE', value: encode(expected) }]
}

export function recordIn(
  { responses = [] }: TxnAnswer,
  stem: string,
  last: StoredRecord | undefined,
): StoredRecord | undefined {
  const [stamp, text] = responses
    .map(({ response_range: range }) => range?.kvs?.[0])
    .map((pair) => pair && decode(pair.value))
  if (stamp === undefined && text === undefined) return undefined
  // Stamps are unique, so the last writer knows a deleted text. Its next write restores the key.
  if (text === undefined && last && last.stamp === stamp)
    return { stamp: last.stamp, text: last.text }
  if (stamp !== undefined && text !== undefined && /^[a-z\d]{1,64}$/i.test(stamp))
    return { stamp, text }
  throw new StoreSetupError(
    `the keys stamp and record under ${stem} are not a pair of Holdfast: give another prefix in the URL, or delete them`,
  )
}
