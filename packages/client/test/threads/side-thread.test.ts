/** A side connection that cannot be had. */
import { once } from 'node:events'
import { MessageChannel, Worker } from 'node:worker_threads'
import { expect, test, vi } from 'vitest'
import { ConnectError } from '../../src/base/errors.ts'
import { dialOnce } from '../../src/connection/dial.ts'
import { dialWithSide } from '../../src/connection/thread/dial-in-thread.ts'
import { serveSide } from '../../src/connection/thread/serve-side.ts'

vi.mock('../../src/connection/dial.ts')
vi.mock('node:worker_threads', async (original) => ({
  ...(await original()),
  Worker: vi.fn(
    class {
      constructor() {
        throw new Error('threads are forbidden')
      }
    },
  ),
}))

test('dials end at a permanent error, such as a removed token', async () => {
  const { port1: own, port2: port } = new MessageChannel()
  const failure = (mayPass) => new ConnectError([{ address: 'a', detail: 'no', mayPass }])
  vi.mocked(dialOnce)
    .mockReset()
    .mockRejectedValueOnce(failure(true))
    .mockRejectedValue(failure(false))
  await serveSide({ address: 'a', dialing: { mayChange: true }, target: {}, port })
  own.close()
  expect(vi.mocked(dialOnce).mock.calls.map(([, how]) => how.mayChange)).toEqual([false, false])
})

test('a forbidden thread throws nothing, and leaves no port open', async () => {
  vi.mocked(dialOnce).mockResolvedValue({ port: {}, at: 0 })
  const { port } = await dialWithSide(['a'], {}, undefined)
  expect(port.openSide({})).toBeUndefined()
  await once(vi.mocked(Worker).mock.calls[0][1].workerData, 'close')
})
