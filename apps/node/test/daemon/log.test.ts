import { Writable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { createLog, type LogOptions } from '../../src/daemon/log.ts'
import { PeerWatch } from '../../src/gateway/peer-watch.ts'
import type { NodeEvent } from '../../src/index.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** What the log has written after these events. */
function linesOf(events: readonly NodeEvent[], options: Partial<LogOptions> = {}): string[] {
  const lines: string[] = []
  const stream = new Writable({
    write(chunk, _, done) {
      lines.push(String(chunk).trimEnd())
      done()
    },
  })
  const now = (): Date => new Date('2026-01-02T03:04:05.678Z')
  const log = createLog({ format: 'text', level: 'info', node: 'n1', stream, now, ...options })
  for (const event of events) log.event(event)
  vi.advanceTimersByTime(60_000)
  return lines
}

const opened = (session: number): NodeEvent => ({
  kind: 'session-opened',
  session: `n1/${session}`,
  client: 'billing-7',
  from: '10.0.0.9:51234',
})

describe('a line of the log', () => {
  test('is a sentence for people, with the time, the level and the node', () => {
    expect(linesOf([opened(3)])).toEqual([
      '2026-01-02T03:04:05.678Z info  n1 opens session n1/3 for billing-7 at 10.0.0.9:51234',
    ])
  })

  test.each(['text', 'json'] as const)('as %s has no control character of a user', (format) => {
    const words = 'owner a\n2026 info n1 forged\r\x1b[2J\x9b\u202e\u2028'
    const [line = '', ...more] = linesOf([{ kind: 'deadlock', words } as never], { format })
    expect(more).toEqual([])
    expect(line).toMatch(/^[ -~]+forged[ -~]+$/)
    if (format === 'json') expect(JSON.parse(line).words).toBe(words)
  })

  test('is an object for programs, with the event, the sentence and the fields', () => {
    const [line = ''] = linesOf([opened(3)], { format: 'json' })
    expect(JSON.parse(line)).toEqual({
      time: '2026-01-02T03:04:05.678Z',
      level: 'info',
      node: 'n1',
      event: 'session-opened',
      message: 'opens session n1/3 for billing-7 at 10.0.0.9:51234',
      session: 'n1/3',
      client: 'billing-7',
      from: '10.0.0.9:51234',
    })
  })

  test('has the node that writes it, and another node as the peer', () => {
    const gone: NodeEvent = { kind: 'peer-gone', node: 'n3', reason: 'refused' }
    const [line = ''] = linesOf([gone], { format: 'json' })
    expect(JSON.parse(line)).toMatchObject({ node: 'n1', event: 'peer-gone', peer: 'n3' })
  })

  test('names both addresses of a duplicate name, and says so once a minute', () => {
    const addresses = ['ws://a', 'ws://b']
    const found: NodeEvent = { kind: 'duplicate-name', node: 'n2', addresses }
    expect(linesOf([found, found, found])).toEqual([
      expect.stringContaining('error n1 finds two nodes called n2, at ws://a and ws://b: stop one'),
      expect.stringContaining('left out 2 more lines of the event duplicate-name'),
    ])
  })

  test('is left out below the level that was asked for', () => {
    const failed: NodeEvent = {
      kind: 'peer',
      fact: { kind: 'dial-failed', node: 'n2', reason: 'refused' },
    }
    expect(linesOf([failed])).toEqual([])
    expect(linesOf([failed], { level: 'debug' })).toHaveLength(1)
    expect(linesOf([opened(1)], { level: 'warn' })).toEqual([])
  })
})

test('each session has its line, up to 10,000 in a minute', () => {
  const lines = linesOf(Array.from({ length: 10_980 }, (_, index) => opened(index)))
  expect(lines).toHaveLength(10_001)
  expect(lines.at(-1)).toContain('left out 980 more lines of the event session-opened')
})

test('a peer that is gone is one piece of news, and one when it is back', () => {
  const news: unknown[] = []
  let now = 0
  const watch = new PeerWatch(
    (one) => news.push(one),
    () => now,
  )
  for (; now < 10_000; now += 250) {
    watch.onFact({ kind: 'dial-failed', node: 'n2', reason: 'refused' })
  }
  watch.onFact({ kind: 'suspect', node: 'n2', silentMs: 1_500 })
  watch.onFact({ kind: 'channel-opened', node: 'n2', dialed: true })
  watch.onFact({ kind: 'reachable', node: 'n2' })
  expect(news).toEqual([
    { kind: 'peer-gone', node: 'n2', reason: 'refused' },
    { kind: 'peer-back', node: 'n2', awayMs: 10_000 },
  ])
})

test('the members that a node has on its disk are no news before it is in a view', () => {
  const news: unknown[] = []
  const watch = new PeerWatch(
    (one) => news.push(one),
    () => 0,
  )
  watch.onFact({ kind: 'suspect', node: 'n2', silentMs: 1_500 })
  expect(news).toEqual([])
  watch.onMembers(['n1', 'n2'])
  watch.onFact({ kind: 'suspect', node: 'n2', silentMs: 1_500 })
  expect(news).toMatchObject([{ kind: 'peer-gone', node: 'n2' }])
})

test('a node that has left the cluster is no news', () => {
  const news: unknown[] = []
  let now = 0
  const watch = new PeerWatch(
    (one) => news.push(one),
    () => now,
  )
  watch.onMembers(['n1', 'n3'])
  for (; now < 5_000; now += 250) {
    watch.onFact({ kind: 'dial-failed', node: 'n2', reason: 'refused' })
  }
  expect(news).toEqual([])
})

test('nodes that start together and miss each other for a moment are no news', () => {
  const news: unknown[] = []
  const watch = new PeerWatch(
    (one) => news.push(one),
    () => 0,
  )
  watch.onFact({ kind: 'dial-failed', node: 'n2', reason: 'refused' })
  watch.onFact({ kind: 'channel-opened', node: 'n2', dialed: true })
  expect(news).toEqual([])
})
