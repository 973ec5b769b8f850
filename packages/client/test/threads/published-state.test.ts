import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads'
import { sharedNow } from '@holdfast/transport/timers'
import { expect, test } from 'vitest'
import { SessionLink } from '../../src/connection/thread/keepalive.ts'

test('a pause before the program publishes its lease does not lengthen it for the thread', () => {
  const { port1: port, port2 } = new MessageChannel()
  const words = new Int32Array(new SharedArrayBuffer(32))
  const link = new SessionLink(words, 1, sharedNow, { newPort: () => port })
  link.publish({ connection: 1 }, sharedNow() - 5_000)
  const { shared, now } = receiveMessageOnPort(port2).message.published
  link.close()
  // The thread adds this to each time of the lease. Both clocks are the same here.
  expect(shared - now).toBeLessThanOrEqual(0)
})
