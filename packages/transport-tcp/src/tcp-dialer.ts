import { realpathSync } from 'node:fs'
import { connect, isIP, type Socket } from 'node:net'
import { connect as connectSecurely } from 'node:tls'
import { helloFrame, readAnswer, TransportError } from '@holdfast/transport'
import {
  answerChallenge,
  type Dial,
  dialerTls,
  failureOfConnection,
  failureOfStatus,
  isDirect,
  lookupInTurn,
  SUBPROTOCOLS,
  socketPathOf,
  withKey,
} from '@holdfast/transport/internal/sockets'
import { FrameReader, framed } from './frames.ts'
import { type Handshake, REFUSED, runHandshake, textFrame, textOf } from './handshake.ts'
import { createTcpChannel } from './tcp-channel.ts'

const WRONG_PROTOCOL = 'the other side speaks another protocol: a proxy needs ws:// or wss://'

/** All dialed sockets read into this buffer. Otherwise Node.js allocates one for each read, and passes it through a stream. */
let shared: Buffer | undefined

export function dialTcp(dial: Dial): void {
  const { address } = dial.target
  const reader = new FrameReader()
  const socket = connectTo(dial, reader)
  dial.track(socket, () => socket.destroy())
  dial.abandoned.addEventListener('abort', () => socket.destroy(), { once: true })
  socket.once('error', (cause) => dial.fail(failureOfConnection(address, cause)))
  socket.once('close', () =>
    dial.fail(new TransportError('unreachable', address, 'the connection ended')),
  )
  runHandshake(reader, dialerHandshake(socket, reader, dial), () =>
    dial.fail(new TransportError('refused', address, WRONG_PROTOCOL)),
  )
}

function connectTo(dial: Dial, reader: FrameReader): Socket {
  const { address } = dial.target
  shared ??= Buffer.allocUnsafeSlow(65_536)
  const callback = (count: number, bytes: Uint8Array): boolean => {
    reader.read(Buffer.from(bytes.subarray(0, count)))
    return true
  }
  const onread = { buffer: shared, callback }
  const { protocol, hostname, port } = new URL(address)
  if (protocol === 'unix:') {
    const path = socketPathOf(address)
    if (path !== undefined) return connect({ path, onread })
    throw new Error('the path of a socket is absolute, and has at most 103 bytes')
  }
  const host = hostname.replace(/^\[(.*)\]$/, '$1')
  const endpoint = { host, port: Number(port), onread, lookup: lookupInTurn(address) }
  if (protocol === 'tcp:') return connect(endpoint).setNoDelay()
  const name = isIP(host) === 0 ? { servername: host } : {}
  return connectSecurely({
    ...endpoint,
    ...name,
    ...dialerTls(dial),
    minVersion: 'TLSv1.3',
  }).setNoDelay()
}

function* dialerHandshake(socket: Socket, reader: FrameReader, dial: Dial): Handshake {
  const { identity } = dial.options
  const { address, node } = dial.target
  const fail = (text: string, otherwise: string): void => {
    const [word, status, ...reason] = text.split(' ')
    dial.fail(
      word === REFUSED
        ? failureOfStatus(address, Number(status), 'a refusal', reason.join(' '))
        : new TransportError('refused', address, otherwise),
    )
  }
  socket.write(textFrame(SUBPROTOCOLS[identity.role]))
  const challenge = textOf(yield)
  const own = answerChallenge(challenge, dial.token ?? '')
  if (own === undefined) return fail(challenge, WRONG_PROTOCOL)
  socket.write(
    Buffer.concat([
      textFrame(withKey(own.authorization, dial.publicKey)),
      framed(helloFrame(identity, node)),
    ]),
  )
  const welcome = textOf(yield)
  const [, proof, ends] = welcome.split(' ')
  if (!own.isRight(proof)) return fail(welcome, 'the other side does not know the token')
  const answer = readAnswer(yield, identity, node)
  if (!answer.ok)
    return dial.fail(new TransportError(answer.code, address, 'the handshake was refused'))
  const facts = {
    remote: answer.remote,
    dialed: true,
    isDirect: namesOf(socketPathOf(address)).some((path) => isDirect(socket, ends, path)),
  }
  dial.open(socket, createTcpChannel(socket, reader, dial.limits, facts), socket)
}

/** A program may reach a socket through a link, as `/var/run` is one to `/run`. */
function namesOf(path: string | undefined): readonly (string | undefined)[] {
  try {
    return path === undefined ? [path] : [path, realpathSync(path)]
  } catch {
    return [path]
  }
}
