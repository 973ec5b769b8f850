// The code of from-async-mutex.md, each call in both forms. It needs: npm install async-mutex
import { E_ALREADY_LOCKED, Mutex, Semaphore, tryAcquire, withTimeout } from 'async-mutex'
import type { Lockspace } from 'holdfast'
import { semaphore } from 'holdfast/recipes'
import type { Work } from './any-lock.ts'

export function setUp(): Mutex {
  const mutex = new Mutex()
  return mutex
}

export const withMutex = (mutex: Mutex) => ({
  async run(bill: Work) {
    await mutex.runExclusive(() => bill())
  },

  async take(bill: Work) {
    const release = await mutex.acquire()
    try {
      await bill()
    } finally {
      release()
    }
  },

  async tryOnce() {
    const once = tryAcquire(mutex)
    const release = await once.acquire().catch((error) => {
      if (error !== E_ALREADY_LOCKED) throw error
    })
    return release
  },

  async wait(bill: Work) {
    await withTimeout(mutex, 500).runExclusive(() => bill())
  },

  cancel(bill: Work) {
    const billing = mutex.runExclusive(() => bill())
    mutex.cancel()
    return billing
  },

  async isLocked() {
    const isLocked = mutex.isLocked()
    return isLocked
  },

  async untilFree() {
    await mutex.waitForUnlock()
  },

  few() {
    const exports = new Semaphore(3)
    return async (write: Work) => {
      await exports.runExclusive(() => write())
    }
  },
})

export const withHoldfast = (orders: Lockspace) => ({
  async run(bill: Work) {
    await orders.request('order/42', (lock) => bill(lock.signal))
  },

  async take(bill: Work) {
    const lock = await orders.acquire('order/42')
    try {
      await bill(lock.signal)
    } finally {
      await lock.unlock()
    }
  },

  async tryOnce() {
    const lock = await orders.tryAcquire('order/42')
    return lock
  },

  async wait(bill: Work) {
    await orders.request('order/42', { timeoutMs: 500 }, (lock) => bill(lock.signal))
  },

  cancel(bill: Work) {
    const waits = new AbortController()
    const billing = orders.request('order/42', { signal: waits.signal }, () => bill())
    waits.abort()
    return billing
  },

  async isLocked() {
    const isLocked = (await orders.whoHas('order/42')) !== undefined
    return isLocked
  },

  async untilFree() {
    await orders.request('order/42', { mode: 'PR' }, () => undefined)
  },

  few() {
    const exports = semaphore(orders, 'exports', { slots: 3 })
    return async (write: Work) => {
      await exports.request((slot) => write(slot.signal))
    }
  },

  async keep(bill: Work) {
    await orders.request('order/42', { keep: true }, (lock) => bill(lock.signal))
  },
})

export async function withBoth(orders: Lockspace, mutex: Mutex, bill: Work): Promise<void> {
  await orders.request('order/42', (lock) => mutex.runExclusive(() => bill(lock.signal)))
}
