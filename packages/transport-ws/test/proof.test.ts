/** Any program can listen on the port of a node that is away. It must not learn the token. */
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { answerChallenge } from '@holdfast/transport/internal/sockets'
import { webSocketTransport } from '@holdfast/transport-ws'
import { afterEach, expect, it } from 'vitest'
import { WebSocketServer } from 'ws'
import { identity, tokens } from './identity.ts'
import { rawSocket, upgradeRequest } from './raw-socket.ts'

const open: { close(): unknown }[] = []
afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()))
})

/** Listens where a node could, and keeps all that it hears. */
async function impostor(server: Server): Promise<{ address: string; heard: () => string }> {
  let heard = ''
  server.on('connection', (socket) =>
    socket.on('data', (bytes: Buffer) => {
      heard += bytes.toString('latin1')
    }),
  )
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  open.push(server)
  return { address: `ws://127.0.0.1:${(server.address() as AddressInfo).port}`, heard: () => heard }
}

it.each(['client', 'peer'] as const)('a %s shows its token to no other program', async (role) => {
  const { address, heard } = await impostor(createServer((_, response) => void response.end('hi')))
  const dialer = webSocketTransport({ identity: identity('c', role), tokens })
  await expect(dialer.dial({ address })).rejects.toMatchObject({
    code: 'refused',
    message: expect.stringContaining('the program that listens there is no node'),
  })
  expect(heard()).toContain('GET / HTTP/1.1')
  expect(heard()).not.toContain(tokens[role])
})

it('a program that plays a node and cannot prove it is refused, and hears no hello', async () => {
  const server = createServer((_, response) => {
    response.writeHead(401, { 'www-authenticate': 'Holdfast challenge' }).end()
  })
  const webSockets = new WebSocketServer({ server })
  open.push(webSockets)
  const { address, heard } = await impostor(server)
  const client = webSocketTransport({ identity: identity('c', 'client'), tokens })
  await expect(client.dial({ address })).rejects.toMatchObject({
    code: 'refused',
    message: expect.stringContaining('the other side does not know the token'),
  })
  expect(heard()).toContain('Upgrade: websocket')
  expect(heard()).not.toContain(tokens.client)
  expect(heard()).not.toContain('hello')
})

it('a proof is good for one upgrade', async () => {
  const node = webSocketTransport({
    identity: identity('n1', 'peer'),
    tokens,
    listen: { host: '127.0.0.1', port: 0 },
  })
  open.push(node)
  const address = await node.listen()
  const ask = `GET / HTTP/1.1\r\nHost: localhost\r\nAuthorization: Holdfast\r\n\r\n`
  const proven = async (token: string): Promise<{ request: string; ended: Promise<string> }> => {
    const raw = await rawSocket(address, ask)
    const [, challenge] = /www-authenticate: (.+)\r\n/i.exec(await raw.until('\r\n\r\n')) ?? []
    const { authorization: Authorization = '' } = answerChallenge(challenge, token) ?? {}
    const request = upgradeRequest(address, '', { Authorization })
    raw.socket.write(request)
    return { request, ended: raw.until('HTTP/1.1 101').catch((error: Error) => error.message) }
  }
  const right = await proven(tokens.peer)
  expect(await right.ended).toMatch(/Holdfast-Proof: /)
  const again = await rawSocket(address, right.request)
  expect(await again.ended).toMatch(/^HTTP\/1.1 401 /)
  const wrong = await proven('the-token-of-somebody')
  expect(await wrong.ended).toContain('the token of a peer is missing or wrong')
})
