import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { type Reader, SlowReaders } from '../../src/gateway/slow-readers.ts'

// This test plays the time of the module.
vi.mock('@holdfast/transport/timers', () => globalThis)

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

interface FakeReader extends Reader {
  queuedBytes: number
  sentBytes: number
  readonly log: string[]
}

function reader(unread: SlowReaders): FakeReader {
  const log: string[] = []
  const fake: FakeReader = {
    queuedBytes: 0,
    sentBytes: 0,
    log,
    pause: () => log.push('pause'),
    resume: () => log.push('resume'),
    turnAway(reason) {
      log.push(reason)
      unread.forget(fake)
    },
  }
  return fake
}

function send(unread: SlowReaders, to: FakeReader, bytes: number, readers = 1): void {
  to.queuedBytes += bytes
  to.sentBytes += bytes
  unread.note(to, readers)
}

test('nothing is read from a client that is behind, until it has caught up', () => {
  const unread = new SlowReaders({ clientUnreadMax: 100, allUnreadMax: 1_000 })
  const slow = reader(unread)
  send(unread, slow, 100)
  expect(slow.log).toEqual([])
  send(unread, slow, 100)
  expect(slow.log).toEqual(['pause'])
  // The client reads a little in each second, so the node gives it all the time that it needs.
  for (let second = 0; second < 15; second += 1) {
    slow.queuedBytes -= 10
    vi.advanceTimersByTime(1_000)
  }
  expect(slow.log).toEqual(['pause', 'resume'])
  expect(vi.getTimerCount()).toBe(0)
})

test('a client that reads nothing for some seconds is turned away', () => {
  const unread = new SlowReaders({ clientUnreadMax: 100, allUnreadMax: 1_000 })
  const still = reader(unread)
  send(unread, still, 200)
  vi.advanceTimersByTime(4_000)
  send(unread, still, 50)
  expect(still.log).toEqual(['pause'])
  vi.advanceTimersByTime(1_000)
  expect(still.log.slice(1)).toEqual(['the client does not read its answers'])
  expect(vi.getTimerCount()).toBe(0)
})

test('all together have a limit: who has the most unread goes', () => {
  const unread = new SlowReaders({ clientUnreadMax: 400, allUnreadMax: 1_000 })
  const [one, most, other] = [reader(unread), reader(unread), reader(unread)]
  send(unread, one, 401)
  send(unread, most, 500)
  send(unread, other, 50, 30)
  vi.advanceTimersByTime(50)
  expect([one.log, most.log, other.log]).toEqual([['pause'], ['pause'], ['pause']])
  send(unread, most, 50)
  vi.advanceTimersByTime(50)
  expect(most.log.slice(1)).toEqual(['clients have more unread answers than the node can keep'])
  expect([one.log, other.log]).toEqual([['pause'], ['pause']])
})

test('a client may read nothing while it renews its lease over a side connection', () => {
  const unread = new SlowReaders({ clientUnreadMax: 100, allUnreadMax: 1_000 })
  const both = ['a', 'b'].map((secret) => Object.assign(reader(unread), { secret }))
  for (const one of both) send(unread, one, 200)
  vi.advanceTimersByTime(4_000)
  unread.onRenewal('a')
  vi.advanceTimersByTime(4_000)
  expect(both.map(({ log }) => log.length)).toEqual([1, 2])
})
