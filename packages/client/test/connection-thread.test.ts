/** The thread of the connections, with a fake clock and a node that only listens. */
import { EventEmitter } from 'node:events'
import { workerData } from 'node:worker_threads'
import type { SessionCall, SessionPortEvents } from '@holdfast/session'
import { afterEach, expect, test, vi } from 'vitest'
import '../src/connection/thread/connection-thread.ts'

const node = vi.hoisted(() => ({
  send: vi.fn<(call: SessionCall) => void>(),
  receive: vi.fn<(events: SessionPortEvents) => void>(),
}))

vi.mock('../src/connection/dial.ts', () => ({ dialOnce: async () => ({ port: node, at: 0 }) }))
vi.mock('node:worker_threads', async () => ({
  workerData: new (await import('node:events')).EventEmitter(),
}))
vi.mock('@holdfast/transport/timers', async (original) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'Date'] })
  return { ...(await original()), setTimeout, clearTimeout, setInterval, sharedNow: Date.now }
})

afterEach(() => {
  vi.clearAllTimers()
  node.send.mockClear()
})

/** Opens a session. The port takes the calls of the program, and `events` those of the node. */
async function open(): Promise<{
  port: EventEmitter & { postMessage: unknown }
  events: SessionPortEvents | undefined
}> {
  const port = Object.assign(new EventEmitter(), { postMessage: vi.fn() })
  workerData.emit('message', { port, news: port, limits: { pingMsMax: 400, mayBlockMs: 9_000 } })
  await vi.advanceTimersByTimeAsync(0)
  port.emit('message', [])
  const events = node.receive.mock.lastCall?.[0]
  events?.onEvents([{ kind: 'opened', session: 'n1/1', leaseMs: 10_000, node: 'n1' }])
  return { port, events }
}

test('the thread pings soon after the program has missed a ping, whatever else the program has sent', async () => {
  const { port } = await open()
  vi.advanceTimersByTime(100)
  port.emit('message', [{ kind: 'ping', call: 1, sent: 100 }])
  vi.advanceTimersByTime(350)
  port.emit('message', [{ kind: 'unlock', call: 2, lock: 1 }])
  vi.advanceTimersByTime(150)
  expect(node.send.mock.calls.map(([{ kind }]) => kind)).toEqual(['ping', 'unlock', 'ping'])
})

test('the answer to a ping of the program goes to the program, and into the news for a program that blocks', async () => {
  const { port, events } = await open()
  const at = Date.now()
  const pong = { kind: 'pong', call: 1, sent: 0, authorityMs: 800 } as const
  port.emit('message', [{ kind: 'ping', call: 1, sent: 0 }])
  await vi.advanceTimersByTimeAsync(20)
  events?.onEvents([pong])
  await vi.advanceTimersByTimeAsync(0)
  expect(port.postMessage).toHaveBeenCalledWith({ kind: 'answered', at, authorityMs: 800 })
  expect(port.postMessage).toHaveBeenCalledWith({ kind: 'events', events: [pong] })
})

test('the news have the time of the program, also where each thread has its own clock', async () => {
  const { port, events } = await open()
  const at = Date.now() + 60_000
  // The second reading has been under way for longer.
  for (const reading of [at, at - 30]) port.emit('message', reading)
  port.emit('message', [{ kind: 'ping', call: 1, sent: 0 }])
  events?.onEvents([{ kind: 'pong', call: 1, sent: 0, authorityMs: 800 }])
  expect(port.postMessage).toHaveBeenCalledWith({ kind: 'answered', at, authorityMs: 800 })
})

const backUp = { kind: 'continue', call: 2, session: 'n1/1', ticket: 'mine', locks: [1] }

test.each([
  ['has the backups of a revoked session', 0, 'revoked', [backUp]],
  ['has the backups of a session whose node has stopped', 1, 'node-stopped', [backUp]],
  ['has the backups of another session', 1, 'revoked', [{ ...backUp, ticket: 'another' }]],
  ['has gone on with its backups', 1, 'revoked', [backUp, { ...backUp, locks: undefined }]],
] as const)('a session that %s gets %i pings', async (_, pings, reason, calls) => {
  const [first, second] = [await open(), await open()]
  first.port.emit('message', [{ kind: 'ticket', call: 1, ticket: 'mine', outliveMs: 1 }])
  second.port.emit('message', calls)
  first.events?.onEvents([{ kind: 'closed', reason }])
  first.events?.onClose('the node has closed the connection')
  vi.advanceTimersByTime(500)
  expect(node.send.mock.calls.filter(([{ kind }]) => kind === 'ping')).toHaveLength(pings)
})
