import type { Socket } from 'node:net'
import {
  type Door,
  endsAtListener,
  readAhead,
  roleOf,
  type Side,
} from '@holdfast/transport/internal/sockets'
import { FrameReader, framed } from './frames.ts'
import { type Handshake, REFUSED, runHandshake, textFrame, textOf, WELCOME } from './handshake.ts'
import { createTcpChannel } from './tcp-channel.ts'

/** Returns the function that takes each connection which begins with a frame. */
export function serveTcp(acceptor: Door, side: Side): (socket: Socket) => void {
  return (socket) => {
    const reader = new FrameReader()
    side.track(socket, () => socket.destroy())
    socket.on('data', (bytes: Buffer) => {
      readAhead(socket)
      reader.read(bytes)
    })
    socket.once('end', () => socket.end())
    runHandshake(reader, admit(socket, reader, acceptor, side), () => {
      acceptor.report(socket, 'the dialer speaks another protocol')
      socket.destroy()
    })
  }
}

/** A refused dialer stays unauthenticated, so the acceptor closes its connection if the dialer does not. */
function* admit(socket: Socket, reader: FrameReader, acceptor: Door, side: Side): Handshake {
  const refuse = (status: number, reason: string): void => {
    acceptor.report(socket, reason)
    socket.end(textFrame(REFUSED, status, reason))
  }
  const role = roleOf(textOf(yield))
  if (role === undefined) return refuse(400, 'no known subprotocol was asked for')
  socket.write(textFrame(acceptor.challenges.issue()))
  const admitted = acceptor.admit(socket, role, textOf(yield))
  if (!admitted.ok) return refuse(admitted.status, admitted.reason)
  const hello = yield
  acceptor.confirm(socket, admitted, (verdict) => {
    if (!verdict.ok) return refuse(verdict.status, verdict.reason)
    const { reply, remote } = acceptor.greet(socket, hello, verdict)
    const ends = endsAtListener(socket, side.options.socketPath)
    socket.write(Buffer.concat([textFrame(WELCOME, verdict.proof, ends), framed(reply)]))
    if (remote === undefined) return void socket.end()
    const facts = { remote, dialed: false, tokenName: verdict.tokenName }
    side.open(socket, createTcpChannel(socket, reader, side.limits, facts), socket)
  })
}
