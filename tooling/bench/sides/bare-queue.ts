/**
 * The least that a lock server on `ws` can do: one queue, one byte for each message, and no checks.
 * A message from the holder is its unlock, and any other message is a request.
 */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { type WebSocket, WebSocketServer } from 'ws'
import { tell } from './this-side.ts'

const server = new WebSocketServer({ host: '127.0.0.1', port: 0, perMessageDeflate: false })
const queue: WebSocket[] = []
server.on('connection', (socket) => {
  socket.on('message', (byte: Buffer) => {
    if (queue[0] === socket) {
      queue.shift()?.send(byte)
      queue[0]?.send(byte)
    } else if (queue.push(socket) === 1) socket.send(byte)
  })
})
await once(server, 'listening')
tell(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`)
