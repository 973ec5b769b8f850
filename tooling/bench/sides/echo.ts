/**
 * A WebSocket echo server. It handles each message separately, and batches the replies of one event loop turn
 * into a frame. With the argument `packed-echo` it decodes and encodes them as MessagePack.
 */
import { decode, encode } from '@msgpack/msgpack'
import { WebSocketServer } from 'ws'
import { MessageBatch, messagesOf } from './message-batch.ts'
import { report } from './this-side.ts'

const isPacked = process.argv[2] === 'packed-echo'
const server = new WebSocketServer({ host: '127.0.0.1', port: 0, perMessageDeflate: false })
server.on('connection', (socket) => {
  const batch = new MessageBatch((frame) => socket.send(frame))
  socket.on('message', (frame: Buffer) => {
    for (const message of messagesOf(frame)) batch.add(isPacked ? encode(decode(message)) : message)
  })
})
await new Promise((resolve) => server.once('listening', resolve))
const address = server.address()
if (typeof address !== 'object' || address === null) throw new Error('the server has no address')
report(`ws://127.0.0.1:${address.port}`)
