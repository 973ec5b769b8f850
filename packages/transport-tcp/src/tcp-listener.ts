import type { Socket } from 'node:net'
import { type Door, endsAtListener, roleOf, type Side } from '@holdfast/transport/internal/sockets'
import { FrameReader, framed } from './frames.ts'
import { type Handshake, REFUSED, shakeHands, textFrame, textOf, WELCOME } from './handshake.ts'
import { createTcpChannel } from './tcp-channel.ts'

/** Returns the function that takes each connection which begins with a frame. */
export function serveTcp(door: Door, side: Side): (socket: Socket) => void {
  return (socket) => {
    const reader = new FrameReader()
    side.track(socket, () => socket.destroy())
    socket.on('data', (bytes: Buffer) => reader.read(bytes)).once('end', () => socket.end())
    shakeHands(reader, admit(socket, reader, door, side), () => {
      door.report(socket, 'the dialer speaks another protocol')
      socket.destroy()
    })
  }
}

/** A refused dialer stays unauthenticated, so the acceptor closes its connection if the dialer does not. */
function* admit(socket: Socket, reader: FrameReader, door: Door, side: Side): Handshake {
  const refuse = (status: number, reason: string): void => {
    door.report(socket, reason)
    socket.end(textFrame(REFUSED, status, reason))
  }
  const role = roleOf(textOf(yield))
  if (role === undefined) return refuse(400, 'no known subprotocol was asked for')
  socket.write(textFrame(door.challenges.issue(socket)))
  const verdict = door.admit(socket, role, textOf(yield))
  if (!verdict.ok) return refuse(verdict.status, verdict.reason)
  const { reply, remote } = door.greet(socket, yield, verdict)
  const ends = endsAtListener(socket, side.options.socketPath)
  socket.write(Buffer.concat([textFrame(WELCOME, verdict.proof, ends), framed(reply)]))
  if (remote === undefined) return void socket.end()
  const facts = { remote, dialed: false, tokenName: verdict.tokenName }
  side.open(socket, createTcpChannel(socket, reader, side.limits, facts))
}
