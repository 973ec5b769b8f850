/** The thread of the connections, with a fake clock and a node that only listens. */
import { EventEmitter } from 'node:events'
import { parentPort } from 'node:worker_threads'
import type { SessionCall, SessionPortEvents } from '@holdfast/session'
import { expect, test, vi } from 'vitest'
import '../src/thread/connection-thread.ts'

const node = vi.hoisted(() => ({
  send: vi.fn<(call: SessionCall) => void>(),
  receive: vi.fn<(events: SessionPortEvents) => void>(),
}))

vi.mock('../src/dial.ts', () => ({ dialPatiently: async () => ({ port: node, at: 0 }) }))
vi.mock('node:worker_threads', async () => ({
  parentPort: new (await import('node:events')).EventEmitter(),
}))
vi.mock('@holdfast/transport/timers', async (original) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'Date'] })
  return { ...(await original()), setTimeout, clearTimeout, setInterval, sharedNow: Date.now }
})

test('the thread pings soon after the program has missed a ping, whatever else the program has sent', async () => {
  const port = Object.assign(new EventEmitter(), { postMessage: vi.fn() })
  parentPort?.emit('message', { port, news: port, limits: { pingMsMax: 400, mayBlockMs: 9_000 } })
  await vi.advanceTimersByTimeAsync(0)
  const opened = { kind: 'opened', session: 'n1/1', leaseMs: 10_000, node: 'n1' } as const
  node.receive.mock.lastCall?.[0].onEvents([opened])
  vi.advanceTimersByTime(100)
  port.emit('message', [{ kind: 'ping', call: 1, sent: 100 }])
  vi.advanceTimersByTime(350)
  port.emit('message', [{ kind: 'unlock', call: 2, lock: 1 }])
  vi.advanceTimersByTime(150)
  expect(node.send.mock.calls.map(([{ kind }]) => kind)).toEqual(['ping', 'unlock', 'ping'])
})
