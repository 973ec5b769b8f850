/** A long way to a port of this machine. */
import { createServer, type Server, type Socket, connect as tcpConnect } from 'node:net'

const ROUND_TRIP_MS = 500

/** Passes on what it gets after half of a round trip. */
function passOn(from: Socket, to: Socket): void {
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), ROUND_TRIP_MS / 2))
  from.on('close', () => setTimeout(() => to.destroy(), ROUND_TRIP_MS / 2))
  from.on('error', () => from.destroy())
  from.resume()
}

/** A proxy of a port. It lets a connection begin after one round trip, as TCP does. */
export async function startFarProxy(port: number): Promise<Server> {
  const proxy = createServer((near) => {
    near.pause()
    near.on('error', () => near.destroy())
    setTimeout(() => {
      const far = tcpConnect(port, '127.0.0.1')
      passOn(near, far)
      passOn(far, near)
    }, ROUND_TRIP_MS)
  })
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
  return proxy
}
