/** The workload client. It uses locks as real programs do, and records what it observes in the history. */
import { createRandom } from '@holdfast/primitives'
import { now } from '../history/event.ts'
import { openPen } from '../history/pen.ts'
import { stepWallClock } from '../processes/wall-clock.ts'
import { connectStore } from '../store/store-client.ts'
import { Beliefs } from './beliefs.ts'
import type { ClientOrder, ClientOrders } from './client-process.ts'
import { connectBy, findOutliveMs } from './contact.ts'
import { Sessions } from './sessions.ts'
import { use } from './use.ts'
import { names, tasks } from './workload.ts'

async function main(orders: ClientOrders): Promise<void> {
  const { name: client, home, isDeaf } = orders
  const pen = openPen(orders.history)
  const outliveMs = await findOutliveMs(orders)
  pen({ kind: 'started', at: now(), client, isLocal: home !== undefined, outliveMs })
  const sessions = new Sessions(orders, await connectBy(orders))
  const over = new AbortController()
  const context = { client, home, pen, store: connectStore(orders.store), over: over.signal }
  const beliefs = new Beliefs(context, isDeaf)
  process.on('message', (order: ClientOrder) => {
    if (order === 'rest') over.abort()
    else if (order === 'go-home') void sessions.returnTo(home).then(() => process.send?.('done'))
    else {
      stepWallClock(order.stepMs)
      process.send?.(Date.now())
    }
  })
  let calls = 0
  const work = tasks.map(async (task, index) => {
    const random = createRandom(`${orders.seed}/${client}/${index}`)
    while (!over.signal.aborted) {
      calls += 1
      const own = { beliefs, call: calls, random, task, name: random.pick(names[task]) }
      await sessions.lend((cluster) => use({ ...context, ...own, cluster }))
    }
  })
  await Promise.all(work)
  process.exit(0)
}

const { NEMESIS_CLIENT: orders } = process.env
if (orders !== undefined) await main(JSON.parse(orders) as ClientOrders)
