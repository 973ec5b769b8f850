import { readFile } from 'node:fs/promises'
import { expect, test } from 'vitest'
import { SessionLease } from '../src/connection/session-lease.ts'
import { CLIENT_LIMITS } from '../src/model/limits.ts'
import { createCallWriter, createEventWriter } from '../src/wire.ts'

const read = (path: string): Promise<string> => readFile(new URL(path, import.meta.url), 'utf8')
const page = await read('../docs/wire.md')

test.each(['check-call.ts', 'check-event.ts'])(
  'the page names each kind that %s lets in',
  async (file) => {
    const source = await read(`../src/checks/${file}`)
    const kinds = [...source.matchAll(/^ {2}'?([a-z-]+)'?: \[/gm)].map(([, kind]) => kind)
    expect(kinds.length).toBeGreaterThan(15)
    expect(kinds.filter((kind) => !page.includes(`\`${kind}\``))).toEqual([])
  },
)

test('the lease in the example on the page expires when that of the client does', () => {
  const numberAfter = (words: string): number =>
    Number(new RegExp(`${words} ([\\d,]*\\d)`).exec(page)?.[1]?.replace(',', ''))
  const trust = new SessionLease(CLIENT_LIMITS.guardMs)
  trust.begin(numberAfter('leaseMs:'), 0)
  trust.extend(numberAfter('sent:'), numberAfter('authorityMs:'))
  expect(Math.floor(trust.until)).toBe(numberAfter('is valid until'))
})

test('the frames on the page about the wire are as they are sent', () => {
  const options = { frameBytesMax: 65_536 }
  const calls = createCallWriter(options)
  const frames = [
    ...calls.encode([
      {
        kind: 'request',
        call: 1,
        lock: 1,
        resource: { space: 'orders', name: 'order/42' },
        mode: 'EX',
        noQueue: false,
        useValue: false,
        notify: true,
        alone: true,
      },
    ]),
    ...calls.encode([{ kind: 'unlock', call: 300, lock: 1 }]),
    ...createEventWriter(options).encode([
      {
        kind: 'completion',
        call: 1,
        lock: 1,
        outcome: 'granted',
        mode: 'EX',
        token: 5_497_558_138_887n,
      },
    ]),
  ]
  const shown = [...page.matchAll(/^\| `([0-9a-f ]+)` \|/gm)].map(([, bytes]) => bytes)
  expect(shown).toEqual(
    frames.map((frame) =>
      Buffer.from(frame)
        .toString('hex', 0)
        .replace(/..(?=.)/g, '$& '),
    ),
  )
})
