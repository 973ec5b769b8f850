// The code of from-redlock.md, each call in both forms. It needs: npm install redlock@5.0.0-beta.2 ioredis
import type { Lockspace } from 'holdfast'
import { requestAll, runOnce } from 'holdfast/recipes'
import { Redis } from 'ioredis'
import Redlock, { ExecutionError, Lock } from 'redlock'
import type { Work } from './any-lock.ts'

export function setUp(redisUrl: string): Redlock {
  const redlock = new Redlock([new Redis(redisUrl)])
  return redlock
}

export const withRedlock = (redlock: Redlock) => ({
  async run(bill: Work) {
    await redlock.using(['order/42'], 30_000, (signal) => bill(signal))
  },

  async extend(bill: Work, ship: Work) {
    let lock = await redlock.acquire(['order/42'], 30_000)
    try {
      await bill()
      lock = await lock.extend(30_000)
      await ship()
    } finally {
      await lock.release()
    }
  },

  async tryOnce() {
    const lock = await redlock.acquire(['order/42'], 30_000, { retryCount: 0 }).catch((error) => {
      if (!(error instanceof ExecutionError)) throw error
    })
    return lock
  },

  async wait(bill: Work) {
    await redlock.using(['order/42'], 30_000, { retryCount: 2, retryDelay: 250 }, () => bill())
  },

  async several(merge: Work) {
    await redlock.using(['order/42', 'order/43'], 30_000, (signal) => merge(signal))
  },

  async hear(bill: Work, ship: Work) {
    await redlock.using(['order/42'], 5_000, async (signal) => {
      await bill(signal)
      if (signal.aborted) throw signal.error
      await ship()
    })
  },

  async once(report: Work) {
    const lock = await redlock.acquire(['report'], 60_000, { retryCount: 0 }).catch(() => undefined)
    if (lock) await report()
  },

  async giveAway(send: (message: string) => Promise<void>) {
    const { resources, value, expiration } = await redlock.acquire(['order/42'], 30_000)
    await send(JSON.stringify({ resources, value, expiration }))
  },

  async takeOver(message: string, bill: Work) {
    const { resources, value, expiration } = JSON.parse(message)
    const lock = new Lock(redlock, resources, value, [], expiration)
    await bill().finally(() => lock.release())
  },
})

/** As much of redlock 4 as the page uses. That version brings no types. */
interface Redlock4 {
  lock(name: string, ttlMs: number): Promise<{ unlock(): Promise<void> }>
}

export const withVersion4 = (redlock: Redlock4) => ({
  async run(bill: Work) {
    const lock = await redlock.lock('order/42', 30_000)
    await bill().finally(() => lock.unlock())
  },
})

export const withHoldfast = (orders: Lockspace) => ({
  async run(bill: Work) {
    await orders.request('order/42', (lock) => bill(lock.signal))
  },

  async extend(bill: Work, ship: Work) {
    const lock = await orders.acquire('order/42')
    try {
      await bill()
      lock.assertHeld()
      await ship()
    } finally {
      await lock.unlock()
    }
  },

  async tryOnce() {
    const lock = await orders.tryAcquire('order/42')
    return lock
  },

  async wait(bill: Work) {
    await orders.request('order/42', { timeoutMs: 500 }, () => bill())
  },

  async several(merge: Work) {
    await requestAll(orders, ['order/42', 'order/43'], ({ signal }) => merge(signal))
  },

  async hear(bill: Work, ship: Work) {
    await orders.request('order/42', async (lock) => {
      await bill(lock.signal)
      lock.assertHeld()
      await ship()
    })
  },

  async once(report: Work) {
    await runOnce(orders, 'report', { atLeastMs: 60_000 }, () => report())
  },

  async expire(ttlMs: number) {
    const lock = await orders.acquire('order/42', { maxHoldMs: ttlMs })
    return lock
  },
})

export async function withBoth(orders: Lockspace, redlock: Redlock, bill: Work): Promise<void> {
  await orders.request('order/42', { timeoutMs: 10_000 }, (lock) =>
    redlock.using(['order/42'], 30_000, (signal) => bill(AbortSignal.any([lock.signal, signal]))),
  )
}
