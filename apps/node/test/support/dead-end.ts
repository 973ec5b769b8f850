import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'

const server = createServer((socket) => socket.destroy()).unref()
await once(server.listen(0, '127.0.0.1'), 'listening')

/** An address at which no node ever answers. */
export const deadEnd = `ws://127.0.0.1:${(server.address() as AddressInfo).port}`
