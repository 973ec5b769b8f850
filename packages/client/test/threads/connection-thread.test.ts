/** The thread of the connections, with a fake clock and a node that only listens. */
import { EventEmitter } from 'node:events'
import { workerData } from 'node:worker_threads'
import { CLIENT_LIMITS, type SessionCall } from '@holdfast/session'
import type { SessionPortEvents } from '@holdfast/session/internal'
import { afterEach, expect, test, vi } from 'vitest'
import '../../src/connection/thread/connection-thread.ts'

const node = vi.hoisted(() => ({
  send: vi.fn<(call: SessionCall) => void>(),
  receive: vi.fn<(events: SessionPortEvents) => void>(),
  close: vi.fn(),
  createPortOpener: vi.fn(),
}))

vi.mock('../../src/connection/dial.ts', () => ({
  dialOnce: async () => ({ port: node, at: 0 }),
  createPortOpener: node.createPortOpener,
  reportOf: vi.fn(),
  withReports: vi.fn(),
}))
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
  const dialing = { token: 'first', tokens: new Map() }
  const limits = { ...CLIENT_LIMITS, mayBlockMs: 9_000 }
  workerData.emit('message', {
    port,
    leaseUpdates: port,
    addresses: [],
    dialing,
    limits,
    asksForToken: true,
  })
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
  expect(node.send.mock.calls.map(([{ kind }]) => kind)).toEqual([
    'ticket',
    'ping',
    'unlock',
    'ping',
  ])
})

test('the answer to a ping of the program goes to the program, and into the lease updates for a program that blocks', async () => {
  const { port, events } = await open()
  const at = Date.now()
  const pong = { kind: 'pong', call: 1, sent: 0, authorityMs: 800 } as const
  port.emit('message', [{ kind: 'ping', call: 1, sent: 0 }])
  await vi.advanceTimersByTimeAsync(20)
  events?.onEvents([pong])
  await vi.advanceTimersByTimeAsync(0)
  expect(port.postMessage).toHaveBeenCalledWith({ kind: 'answered', at, authorityMs: 800 })
  expect(port.postMessage).toHaveBeenCalledWith({
    kind: 'events',
    events: [{ ...pong, authorityMs: 0 }],
  })
})

test('the lease updates have the time of the program, also where each thread has its own clock', async () => {
  const { port, events } = await open()
  const at = Date.now() + 60_000
  // The second reading has been under way for longer.
  for (const reading of [at, at - 30]) port.emit('message', reading)
  port.emit('message', [{ kind: 'ping', call: 1, sent: 0 }])
  events?.onEvents([{ kind: 'pong', call: 1, sent: 0, authorityMs: 800 }])
  expect(port.postMessage).toHaveBeenCalledWith({ kind: 'answered', at, authorityMs: 800 })
})

test('the thread pings no more for a session that an operator has revoked', async () => {
  const { port, events } = await open()
  events?.onEvents([{ kind: 'closed', reason: 'revoked' }])
  events?.onClose('the node has closed the connection')
  vi.advanceTimersByTime(5_000)
  expect(node.send).not.toHaveBeenCalled()
  expect(port.postMessage).toHaveBeenCalledWith({ kind: 'ended', end: { reason: 'revoked' } })
})

test('the thread asks the program for its token before a dial, and takes the last one from a program that blocks', async () => {
  const { port } = await open()
  const { token } = node.createPortOpener.mock.lastCall[1]
  const fresh = token()
  expect(port.postMessage).toHaveBeenCalledWith({ kind: 'wants-token' })
  port.emit('message', { token: 'second' })
  expect(await fresh).toBe('second')
  const last = token()
  await vi.advanceTimersByTimeAsync(100)
  expect(await last).toBe('second')
})
