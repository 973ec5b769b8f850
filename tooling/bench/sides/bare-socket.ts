/**
 * Connections that carry single bytes, over each transport, to measure the limits of the host and Node.js.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { WebSocket, WebSocketServer } from 'ws'
import type { Use } from '../measure/lanes.ts'

export interface BareSocket {
  readonly send: () => void
  /** Sets the one listener. A byte that came before is given to it. */
  onByte(listener: () => void): void
}

const BYTE = Buffer.of(0)
const LOOPBACK = { host: '127.0.0.1', port: 0 }

function bareSocket(send: () => void): BareSocket & { readonly receive: () => boolean } {
  let listener: (() => void) | undefined
  let isEarly = false
  return {
    send,
    onByte(given) {
      listener = given
      if (isEarly) given()
    },
    receive() {
      isEarly = listener === undefined
      listener?.()
      return true
    },
  }
}

function ofWebSocket(webSocket: WebSocket): BareSocket {
  const bare = bareSocket(() => webSocket.send(BYTE))
  webSocket.on('message', bare.receive).on('error', () => undefined)
  return bare
}

/** Resolves with the address. A Unix socket is in the abstract namespace of Linux, so it leaves no file. */
export async function listenBare(
  transport: string,
  take: (socket: BareSocket) => void,
): Promise<string> {
  const accept = (socket: Socket): void => {
    const bare = bareSocket(() => socket.write(BYTE))
    socket.on('data', bare.receive).on('error', () => undefined)
    take(bare)
  }
  const name = `holdfast-bench-${process.pid}`
  const server =
    transport === 'ws'
      ? new WebSocketServer(LOOPBACK).on('connection', (socket) => take(ofWebSocket(socket)))
      : createServer({ noDelay: true }, accept).listen(
          transport === 'unix' ? `\0${name}` : LOOPBACK,
        )
  await once(server, 'listening')
  if (transport === 'unix') return `unix:${name}`
  return `${transport}://127.0.0.1:${(server.address() as AddressInfo).port}`
}

export async function dialBare(address: string): Promise<BareSocket> {
  const { protocol, port, pathname } = new URL(address)
  if (protocol === 'ws:') {
    const webSocket = new WebSocket(address, { perMessageDeflate: false })
    await once(webSocket, 'open')
    return ofWebSocket(webSocket)
  }
  const bare = bareSocket(() => socket.write(BYTE))
  const endpoint =
    protocol === 'unix:' ? { path: `\0${pathname}` } : { ...LOOPBACK, port: Number(port) }
  const socket = connect({
    ...endpoint,
    noDelay: true,
    onread: { buffer: Buffer.alloc(16), callback: bare.receive },
  })
  await once(
    socket.on('error', () => undefined),
    'connect',
  )
  return bare
}

/** A lock and an unlock are a byte each, and each waits for the next byte of the other side. */
export async function openBare(address: string): Promise<Use> {
  const socket = await dialBare(address)
  let answered: (() => void) | undefined
  socket.onByte(() => answered?.())
  const call = (): Promise<void> =>
    new Promise((resolve) => {
      answered = resolve
      socket.send()
    })
  return async (_, job) => {
    await call()
    if (job !== undefined) await job()
    await call()
  }
}
