/** Who gets in, and what the others are told. */
import { once } from 'node:events'
import { linkSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { connect, createServer } from 'node:net'
import { createRandom } from '@holdfast/primitives'
import { helloFrame } from '@holdfast/transport'
import { bearer } from '@holdfast/transport/internal/sockets'
import { tcpTransport } from '@holdfast/transport-tcp'
import { afterEach, expect, it } from 'vitest'
import { framed } from '../src/frames.ts'
import { textFrame } from '../src/handshake.ts'
import { listen, longHandshake, pem, socketPaths, tls, tokens } from './fixture.ts'

const newPath = socketPaths()
const open = []
afterEach(() => Promise.all(open.splice(0).map((one) => one.close())))

const identityOf = (role) => ({ cluster: 'c1', node: role, incarnation: '0123456789abcdef', role })

function transport(role, options = {}) {
  open.push(tcpTransport({ identity: identityOf(role), tokens, limits: longHandshake, ...options }))
  return open.at(-1)
}

async function node(options = {}) {
  const [accepted, refusals] = [[], []]
  const server = transport('peer', {
    listen,
    onRefusal: ({ reason }) => refusals.push(reason),
    ...options,
  })
  server.onChannel((channel) => accepted.push(channel))
  return { address: await server.listen(), accepted, refusals }
}

async function addressOf(server, place = listen) {
  open.push(server.listen(place))
  await once(server, 'listening')
  return place.path ? `unix:${place.path}` : `tcp://127.0.0.1:${server.address().port}`
}

/** Sends the bytes, and resolves when the listener has closed the connection. */
function sendRaw(address, bytes) {
  const socket = connect({ ...listen, port: Number(new URL(address).port) })
  return new Promise((resolve) =>
    socket
      .on('error', () => undefined)
      .on('close', resolve)
      .resume()
      .end(bytes),
  )
}

it('a token counts only for its role, and a named one gives its name', async () => {
  const namedClients = () => new Map([['the-token-of-one-team', 'team']])
  const { address, accepted } = await node({ tokens: { ...tokens, namedClients } })
  for (const peer of [tokens.client, 'the-token-of-one-team', undefined]) {
    await expect(transport('peer', { tokens: { peer } }).dial({ address })).rejects.toMatchObject({
      code: 'refused',
      message: expect.stringContaining('the token of a peer is missing or wrong'),
    })
  }
  await transport('client', { tokens: { client: 'the-token-of-one-team' } }).dial({ address })
  expect(accepted.map(({ tokenName }) => tokenName)).toEqual(['team'])
})

it('a client that calls itself a peer in its hello gets no channel', async () => {
  const { address, accepted, refusals } = await node()
  const words = [textFrame('holdfast-client.v1'), textFrame(bearer(tokens.client))]
  await sendRaw(address, Buffer.concat([...words, framed(helloFrame(identityOf('peer')))]))
  expect([accepted, refusals]).toEqual([[], ['the token is not that of a peer']])
})

it('a program that plays a node is refused, and does not hear the token', async () => {
  let heard = ''
  const words = [textFrame('Holdfast challenge'), textFrame('welcome proof ends')]
  const impostor = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .on('data', (bytes) => {
        heard += bytes
        socket.write(words.shift() ?? '')
      }),
  )
  const dial = transport('client').dial({ address: await addressOf(impostor) })
  await expect(dial).rejects.toThrow('the other side does not know the token')
  expect(heard).toContain('challenge')
  expect(heard).not.toContain(tokens.client)
})

it('a server for HTTP, such as an older node, is named as the cause', async () => {
  const dial = transport('client').dial({ address: await addressOf(createHttpServer()) })
  await expect(dial).rejects.toThrow('needs ws:// or wss://')
})

it('a client too many may come again, and a peer gets in', async () => {
  const { address } = await node({ admission: { clientsMax: 1 } })
  await transport('client').dial({ address })
  await expect(transport('client').dial({ address })).rejects.toMatchObject({ code: 'unreachable' })
  await transport('peer').dial({ address })
})

it('each silent connection to a Unix socket has its own deadline', async () => {
  const socketPath = newPath()
  const { refusals } = await node({ socketPath, limits: { handshakeMs: 50 } })
  await Promise.all([1, 2, 3].map(() => once(connect(socketPath).resume(), 'close')))
  expect(refusals).toEqual(Array(3).fill('no handshake within 50 ms'))
})

it('with an authority a peer needs its certificate, which a Unix socket cannot carry', async () => {
  const socketPath = newPath()
  const { address } = await node({ tls, socketPath })
  const strange = { cert: pem('stranger-cert'), key: pem('stranger-key'), ca: tls.ca }
  await expect(transport('peer', { tls: strange }).dial({ address })).rejects.toThrow('certificate')
  await expect(transport('client').dial({ address })).rejects.toThrow(/certificate|verify/)
  const local = { address: `unix:${socketPath}` }
  await expect(transport('peer', { tls }).dial(local)).rejects.toThrow('must show a certificate')
  await transport('client').dial(local)
})

it('a shared key stands in for certificates', async () => {
  const sharedKey = () => 'k'.repeat(43)
  const { address } = await node({ sharedKey })
  expect(address).toMatch(/^tls:/)
  await expect(transport('peer').dial({ address })).rejects.toThrow()
  await transport('peer', { sharedKey }).dial({ address })
})

it.each([
  'tcp://127.0.0.1',
  'tcp://127.0.0.1:1/path',
  'tls://u@localhost:1',
  'ws://localhost:1',
  'unix:here',
])('%s is not dialed', async (address) => {
  await expect(transport('client').dial({ address })).rejects.toThrow(/has the form|is absolute/)
})

it('a damaged handshake ends its own connection, and nothing else', async () => {
  const { address, accepted } = await node()
  const random = createRandom(1)
  const words = [textFrame('holdfast.v1'), textFrame('Holdfast nonce proof 1.a.b')]
  for (let round = 0; round < 200; round += 1) {
    const bytes = Buffer.concat([...words, framed(helloFrame(identityOf('peer')))])
    bytes[random.below(50)] = random.below(256)
    await sendRaw(address, bytes.subarray(0, random.pick([bytes.length, random.below(50)])))
  }
  expect(accepted).toEqual([])
  await transport('peer').dial({ address })
})

it('a channel is direct only without a relay', async () => {
  const socketPath = newPath()
  const { address } = await node({ socketPath })
  const relay = () => createServer((near) => near.pipe(connect(socketPath)).pipe(near))
  const relays = [await addressOf(relay()), await addressOf(relay(), { path: newPath() })]
  const dials = [address, `unix://${socketPath}`, ...relays].map((one) =>
    transport('client').dial({ address: one }),
  )
  expect((await Promise.all(dials)).map(({ isDirect }) => isDirect)).toEqual([
    true,
    true,
    false,
    false,
  ])
})

it('a listener replaces the socket of a dead process, and nothing else', async () => {
  const [live, dead, file] = [newPath(), newPath(), newPath()]
  await node({ socketPath: live })
  await expect(node({ socketPath: live })).rejects.toThrow('another process listens there')
  writeFileSync(file, 'data')
  await expect(node({ socketPath: file })).rejects.toThrow('no socket')
  expect(readFileSync(file, 'utf8')).toBe('data')
  await expect(node({ socketPath: `${file}${'x'.repeat(100)}` })).rejects.toThrow('103 bytes')
  for (const folder of [`${file}-none`, file]) {
    await expect(node({ socketPath: `${folder}/s` })).rejects.toThrow(
      `the folder ${folder} does not exist`,
    )
  }
  linkSync(live, dead)
  await Promise.all(open.splice(0).map((one) => one.close()))
  await node({ socketPath: dead })
  await transport('client').dial({ address: `unix:${dead}` })
})
