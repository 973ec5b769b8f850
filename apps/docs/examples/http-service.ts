// A shop. Start it on several ports or machines: no request loses what another one puts into the same cart.
//
//     node http-service.ts shop.db 8080
//     curl -X POST localhost:8080/cart-7/lamp
import { createServer } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, LockTimeoutError, onStopSignal } from 'holdfast'
import { Database } from './database.ts'

const { HOLDFAST_ADDRESS = 'localhost', WORK_MS = '100' } = process.env
const [file = 'shop.db', port = '8080'] = process.argv.slice(2)
const database = new Database(file)
const cluster = await connect(HOLDFAST_ADDRESS, { trackWork: true })
const carts = cluster.lockspace('carts')

const server = createServer(async ({ url = '' }, response) => {
  // A busy keep-alive connection would hold up the shutdown for ever.
  if (!server.listening) response.setHeader('connection', 'close')
  const gone = new AbortController()
  response.once('close', () => gone.abort())
  const [, cart = '', item = 'nothing'] = url.split('/')
  try {
    response.end(`${await addItem(cart, item, gone.signal)}\n`)
  } catch (error) {
    // 409: somebody else has the cart. 503: the cluster is unavailable, or the lock was lost.
    const status = LockTimeoutError.is(error) && error.reason === 'busy' ? 409 : 503
    response.writeHead(status, { 'retry-after': '1' }).end(`${error}\n`)
  }
})
server.listen(Number(port), () => console.log('ready'))
onStopSignal(() => server.close(() => cluster.close()))

function addItem(cart: string, item: string, gone: AbortSignal): Promise<string> {
  return carts.request(cart, { timeoutMs: 2_000, signal: gone }, async (lock) => {
    const items = database.read(cart, lock.token)
    await askPrice(item, AbortSignal.any([gone, lock.signal]))
    const more = `${items} ${item}`.trim()
    database.write(cart, more, lock.token)
    return more
  })
}

/** Stands for a slow call of another service. */
async function askPrice(_item: string, signal: AbortSignal): Promise<void> {
  await delay(Number(WORK_MS), undefined, { signal })
}
