/** Jest, jsdom and `node:vm` give a program classes of its own. */
import { runInNewContext } from 'node:vm'
import { expect, onTestFinished, test } from 'vitest'
import { bytes } from '../../src/lock/values.ts'
import { testCluster } from '../../src/testing/index.ts'

const foreignBytes = (...values: number[]): Uint8Array =>
  runInNewContext('Uint8Array.from(values)', { values })

async function open() {
  const cluster = await testCluster()
  onTestFinished(() => cluster.close())
  return { cluster, orders: cluster.lockspace('orders') }
}

test('bytes of another realm name the same lock', async () => {
  const { cluster } = await open()
  await cluster.makeBusy(foreignBytes(97), foreignBytes(98))
  expect(await cluster.lockspace('a').tryAcquire('b')).toBeUndefined()
})

test('bytes and options of another realm write a value', async () => {
  const { orders } = await open()
  const lock = await orders.acquire('42', runInNewContext('({ useValue: true })'))
  await lock.convert('NL', { value: bytes.of(foreignBytes(1, 2)) })
  const reader = await orders.acquire('42', { mode: 'PR', useValue: true })
  const reading = reader.read(bytes)
  expect(reading.state === 'valid' && [...reading.value]).toEqual([1, 2])
})

test.each(['new Uint16Array(1)', '({ [Symbol.toStringTag]: "Uint8Array", length: 1 })'])(
  '%s is no name',
  async (code) => {
    const { orders } = await open()
    await expect(orders.acquire(runInNewContext(code))).rejects.toThrow(TypeError)
  },
)
