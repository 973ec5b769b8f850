/**
 * The limits of messages from other nodes. The compiler compares the fields of each check with the type; these
 * rows have the values. Each message is accepted with the last good value, and refused with the first bad one.
 */
import { expect, test } from 'vitest'
import { isLockMessage, isTransferRecord } from '../src/index.ts'
import { isDeadlockMessage } from '../src/protocol/deadlock-messages.ts'
import { isQueryMessage } from '../src/protocol/query-messages.ts'

const part = (text: string): string => String.fromCharCode(text.length) + text
const key = part('test') + part('r')
const holder = { lock: 1, takenOver: 0, ask: 1 }
const request = {
  ...holder,
  kind: 'request',
  session: 1,
  sessionLock: 1,
  key,
  mode: 'EX',
  flags: 0,
}
const denied = { kind: 'denied', lock: 1, ask: 1, why: 'busy', takenOver: 0 }
const granted = { ...holder, kind: 'granted', mode: 'EX', valid: true, sequence: 0 }
const record = { ...request, kind: 'lock', known: 0, granted: 'EX' }
const value = { bytes: new Uint8Array(1_024), sequence: 0, valid: true }
const unit = 2n ** 64n - 1n
const many = (length: number, item: unknown): readonly unknown[] => Array(length).fill(item)

type Row = readonly [field: string, good: unknown, bad: unknown]

function judge(check: (value: unknown) => boolean, message: object, [field, good, bad]: Row): void {
  expect(check({ ...message, [field]: good })).toBe(true)
  expect(check({ ...message, [field]: bad })).toBe(false)
}

test.each<Row>([
  ['lock', Number.MAX_SAFE_INTEGER, 2 ** 53],
  ['lock', 0, -1],
  ['ask', 1, 1.5],
  ['mode', 'NL', 'ex'],
  ['flags', 2 ** 22 - 1, 2 ** 22],
  ['priority', 255, 256],
  ['owner', 'x'.repeat(64), 'x'.repeat(65)],
  ['value', value.bytes, new Uint8Array(1_025)],
  ['range', { start: 0n, end: unit }, { start: 0n, end: unit + 1n }],
  ['range', { start: 5n, end: 5n }, { start: 5n, end: 4n }],
  ['key', part('') + part('x'.repeat(255)), ''],
  ['key', part('test') + part('a').repeat(16), part('test') + part('a').repeat(17)],
  ['key', part('test') + part('\u00ff'), part('test') + part('\u0100')],
  ['key', key, part('test')],
  ['key', key, part('test') + part('')],
  ['key', key, `${part('test')}\u0005r`],
])('a request: %s', (...row) => judge(isLockMessage, request, row))

test('other messages about locks', () => {
  judge(isLockMessage, { kind: 'appointed', lock: 1 }, ['counter', 2 ** 28 - 1, 2 ** 28])
  judge(isLockMessage, denied, ['words', 'x'.repeat(4_096), 'x'.repeat(4_097)])
  judge(isLockMessage, denied, ['why', 'deadlock', 'tired'])
  judge(isLockMessage, granted, ['token', 2n ** 63n - 1n, 2n ** 63n])
  judge(isLockMessage, granted, ['adopted', { priority: 255 }, { priority: 256 }])
})

test('records of a change of view', () => {
  const writer = { holder: 1, lock: 1, done: 0 }
  const ofValue = { kind: 'value', key, takenOver: 0, value }
  judge(isTransferRecord, ofValue, ['writers', many(64, writer), many(65, writer)])
  judge(isTransferRecord, record, ['granted', 'EX', undefined])
  judge(isTransferRecord, record, ['value', value, { ...value, bytes: new Uint8Array(1_025) }])
})

test('messages of a deadlock search', () => {
  const due = { kind: 'deadlock-due', fresh: [] }
  const told = { kind: 'deadlock-told', ask: 1, now: 0, last: true, cut: false }
  const lists = { waits: [], blockers: [], calls: [], busy: [] }
  const version = { holder: 1, lock: 1, version: 1 }
  const wait = { ...version, party: 'p', priority: 0, waitedMs: 0, isDue: true, words: '', by: [] }
  const victim = { kind: 'deadlock-victim', ask: 1, wait: version }
  judge(isDeadlockMessage, due, ['parties', many(200, 'x'.repeat(65)), many(201, 'x')])
  judge(isDeadlockMessage, due, ['parties', [], ['x'.repeat(66)]])
  const withWait = (more: object): readonly unknown[] => [{ ...wait, ...more }]
  judge(isDeadlockMessage, { ...told, ...lists }, [
    'waits',
    withWait({}),
    withWait({ by: [1_000] }),
  ])
  judge(isDeadlockMessage, { ...told, ...lists }, ['busy', [199], [200]])
  judge(isDeadlockMessage, victim, ['cycle', many(32, 'x'.repeat(500)), many(33, 'x')])
})

test('messages of a query', () => {
  const ask = { kind: 'query-ask', ask: 1, filter: { details: false } }
  const told = { key, holder: 1, session: 1, lock: 1, queue: 'granted', priority: 128, forMs: 0 }
  judge(isQueryMessage, ask, ['limit', 1_000, 1_001])
  judge(isQueryMessage, ask, ['limit', 1, 0])
  judge(isQueryMessage, { kind: 'query-told', ask: 1 }, [
    'locks',
    many(1_000, told),
    many(1_001, told),
  ])
  judge(isQueryMessage, { kind: 'purge-ask', ask: 1 }, ['space', 'x'.repeat(255), 'x'.repeat(256)])
})
