/** The test plays the keepalive thread, which renews a lease of 5 s while the program's clock goes on by 6 s. */
import { MessageChannel } from 'node:worker_threads'
import { sharedNow } from '@holdfast/transport/timers'
import { expect, onTestFinished, test, vi } from 'vitest'
import { SessionLink } from '../../src/connection/thread/keepalive.ts'
import { UPDATES, WORDS } from '../../src/connection/thread/thread-messages.ts'
import { granted, setting } from '../support/setting.ts'

async function block() {
  const { port1, port2 } = new MessageChannel()
  onTestFinished(() => port2.close())
  const words = new Int32Array(new SharedArrayBuffer(4 * WORDS))
  const [unused, onMembers] = [[port1], vi.fn()]
  let link: SessionLink
  const watch = (_, route, __, now) => {
    link = new SessionLink(words, route, now, { newPort: () => unused.pop(), onMembers })
    return link
  }
  const played = await setting({ keepalive: { onTurn: () => undefined, watch } })
  const lock = await granted(played)
  const post = (message) => {
    port2.postMessage(message)
    Atomics.add(words, UPDATES, 1)
  }
  const renew = (version = link.version) => {
    post({ kind: 'answered', at: sharedNow(), authorityMs: 600_000, version })
  }
  played.node.answers = false
  played.node.now += 6_000
  return { node: played.node, lock, link, post, renew, onMembers }
}

test('a program that looks at its lock reads the renewals of its thread', async () => {
  const { lock, renew } = await block()
  renew()
  expect(lock.held).toBe(true)
})

test('a running program reads a renewal that arrives while it takes up an event', async () => {
  const { node, lock, link, renew } = await block()
  vi.spyOn(link, 'readNews').mockImplementationOnce(() => {
    renew()
    return []
  })
  node.emit({ kind: 'blocking', lock: 0, mode: 'EX' })
  expect(lock.signal.aborted).toBe(false)
  expect(lock.held).toBe(true)
})

test('a renewal of a route that the program has left does not count', async () => {
  const { lock, link, renew } = await block()
  link.confirmedVersion = link.version + 1
  renew()
  expect(lock.held).toBe(false)
})

test('a running program takes the members that its thread has found', async () => {
  const { node, post, renew, onMembers } = await block()
  renew()
  post({ kind: 'members' })
  node.emit()
  expect(onMembers).toHaveBeenCalledExactlyOnceWith({ kind: 'members' })
})
