/** The calls between a program and its node's thread. Here both ends are in one thread. */
import { MessageChannel } from 'node:worker_threads'
import { expect, onTestFinished, test, vi } from 'vitest'
import { serveStore } from '../../src/thread/program-store.ts'
import { createProxyStore } from '../../src/thread/proxy-store.ts'
import { Rpc } from '../../src/thread/rpc.ts'

function newChannel() {
  const channel = new MessageChannel()
  onTestFinished(() => channel.port1.close())
  return channel
}

test('a node that answers at once does not starve the event loop of its program', async () => {
  const { port1, port2 } = newChannel()
  const thread = new Rpc(port2)
  let handled = 0
  await new Promise((resolve) => {
    const events = () => {
      handled += 1
      setImmediate(resolve)
      thread.notify('events')
    }
    new Rpc(port1).serve({ events })
    thread.notify('events')
  })
  expect(handled).toBeLessThan(5)
})

test('the store of a blocked program fails early once, and gets no backlog of calls', async () => {
  const { port1, port2 } = newChannel()
  const proxy = createProxyStore(new Rpc(port2))
  const write = (stamp: string, signal = new AbortController().signal) =>
    proxy.swap('shop', undefined, { stamp, text: '' }, signal)
  await expect(write('first')).rejects.toThrow('blocks its event loop')
  await expect(write('stale', AbortSignal.timeout(600))).rejects.toThrow('timeout')
  const last = write('last')
  const swap = vi.fn(async () => true)
  serveStore(new Rpc(port1), { swap })
  expect(await last).toBe(true)
  expect(swap.mock.calls.map((args) => args[2].stamp)).toEqual(['first', 'last'])
})
