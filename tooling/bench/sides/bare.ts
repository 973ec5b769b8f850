/**
 * A minimal lock server in Node.js: one byte per message, and no checks. Arguments: the transport, the role,
 * and for a relay the address of the next server.
 */
import { type BareSocket, dialBare, listenBare } from './bare-socket.ts'
import { report } from './this-side.ts'

const [transport = '', part = '', next = ''] = process.argv.slice(2)
const queue: BareSocket[] = []

const parts: Readonly<Record<string, (socket: BareSocket) => unknown>> = {
  echo: (socket) => socket.onByte(socket.send),
  async relay(near) {
    const far = await dialBare(next)
    far.onByte(near.send)
    near.onByte(far.send)
  },
  // A message from the holder is its unlock, and any other message is a request.
  queue: (socket) =>
    socket.onByte(() => {
      if (queue[0] === socket) {
        queue[1]?.send()
        queue.shift()?.send()
      } else if (queue.push(socket) === 1) socket.send()
    }),
}
report(await listenBare(transport, (socket) => parts[part]?.(socket)))
