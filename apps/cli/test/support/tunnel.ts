import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'

/** Forwards connections to a node on this machine, until a test cuts them. */
export class Tunnel {
  readonly #server = createServer({ noDelay: true })
  readonly #sockets = new Set<Socket>()
  #isSilent = false

  /** The bytes that have come from the node. */
  received = 0

  static async open(node: string): Promise<Tunnel> {
    const tunnel = new Tunnel()
    tunnel.#server.on('connection', (near) => {
      if (tunnel.#isSilent) return void tunnel.#sockets.add(near.on('error', () => undefined))
      const far = connect({ port: Number(new URL(node).port), host: '127.0.0.1', noDelay: true })
      tunnel.#sockets.add(near)
      pipeline(near, far, near, () => far.destroy())
      far.on('data', ({ length }) => {
        tunnel.received += length
      })
    })
    await once(tunnel.#server.listen(0, '127.0.0.1'), 'listening')
    return tunnel
  }

  get address(): string {
    return `ws://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** A partition at its worst: no connection that was open or made meanwhile ever reaches the node again. */
  async silence(forMs: number): Promise<void> {
    this.#isSilent = true
    for (const socket of this.#sockets) socket.unpipe()
    await sleep(forMs)
    this.#isSilent = false
  }

  /** Returns how many connections were open. */
  cut(): number {
    const open = [...this.#sockets].filter(({ destroyed }) => !destroyed)
    for (const socket of open) socket.destroy()
    this.#sockets.clear()
    return open.length
  }

  [Symbol.dispose](): void {
    this.close()
  }

  close(): void {
    this.#server.close()
    this.cut()
  }
}
