import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { semaphore } from '@holdfast/client/recipes'

// A service with jobs in a semaphore, requests on a hot lock, and two nested requests.
const [own = '', other = '', jobs = '0'] = process.argv.slice(2)
const shop = (await connect()).lockspace('shop')
const pool = semaphore(shop, 'exports', { slots: 3 })
for (let job = 0; job < Number(jobs); job += 1) void pool.request(() => delay(3_600_000))
const serve = (): void => void shop.request('order/1', () => delay(200)).then(serve)
for (let lane = 0; lane < 10; lane += 1) serve()
await shop.request(own, async () => {
  while ((await shop.whoHas(other)) === undefined) await delay(100)
  await shop.request(other, () => undefined)
})
