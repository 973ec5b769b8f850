import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream'

/** Forwards connections to a node on this machine, until a test cuts them. */
export class Tunnel {
  readonly #server = createServer({ noDelay: true })
  readonly #sockets = new Set<Socket>()

  static async open(node: string): Promise<Tunnel> {
    const tunnel = new Tunnel()
    tunnel.#server.on('connection', (near) => {
      const far = connect({ port: Number(new URL(node).port), host: '127.0.0.1', noDelay: true })
      tunnel.#sockets.add(near)
      pipeline(near, far, near, () => far.destroy())
    })
    await once(tunnel.#server.listen(0, '127.0.0.1'), 'listening')
    return tunnel
  }

  get address(): string {
    return `ws://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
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
