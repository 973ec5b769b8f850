import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import dns from 'node:dns'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer as createWebServer } from 'node:http'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import type { SessionPort } from '@holdfast/session/internal'
import type { Channel, PeerIdentity, Transport } from '@holdfast/transport'
import { webSocketTransport } from '@holdfast/transport-ws'
import {
  type AdmissionLimits,
  publishLoopbackToken,
  type TlsSettings,
} from '@holdfast/transport-ws/internal'
import { afterEach, expect, test, vi } from 'vitest'
import { createPortOpener, type DialOptions } from '../../src/connection/dial.ts'
import { readLocalToken } from '../../src/connection/local-tokens.ts'

const token = 'the-token-of-all-clients'
const open: { close(): unknown }[] = []
afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()))
})

/** Listens like a node, with nothing behind it. */
function door(port = 0, admission: Partial<AdmissionLimits> = {}, tls?: TlsSettings): Transport {
  const identity: PeerIdentity = {
    cluster: 'holdfast',
    node: 'n1',
    incarnation: '0123456789abcdef',
    role: 'peer',
  }
  const tokens = { peer: 'the-token-of-all-peers', client: token }
  const listen = { host: '127.0.0.1', port }
  const transport = webSocketTransport({ identity, tokens, listen, admission, ...(tls && { tls }) })
  transport.onChannel((channel: Channel) =>
    channel.receive({ onFrame: () => undefined, onClose: () => undefined }),
  )
  open.push(transport)
  return transport
}

/** Dials for a minute unless a test says otherwise, so that a final error must come earlier. */
async function dial(
  address: string,
  options: DialOptions & { readonly signal?: AbortSignal } = {},
): Promise<SessionPort> {
  const { signal, ...given } = options
  const port = await createPortOpener([address], { token, patienceMs: 60_000, ...given })(signal)
  open.push({ close: () => port.close('the test is over') })
  return port
}

/** An address where nobody listens now. */
async function freeAddress(): Promise<string> {
  const transport = door()
  const address = await transport.listen()
  await transport.close()
  return address
}

test('a client that starts a moment before its node waits for it', async () => {
  const address = await freeAddress()
  const dialing = dial(address)
  await expect(dial(address, { patienceMs: 0 })).rejects.toMatchObject({
    attempts: [{ address, code: 'unreachable' }],
  })
  await door(Number(new URL(address).port)).listen()
  await dialing
})

test('a client that finds a node full comes in when another one goes', async () => {
  const address = await door(0, { clientsMax: 1 }).listen()
  const first = await dial(address)
  const second = dial(address)
  await expect(dial(address, { patienceMs: 200 })).rejects.toThrow('503')
  first.close('it makes room')
  await second
})

test.each<[string, DialOptions, string]>([
  ['a wrong token', { token: 'not-the-right-token' }, 'refused'],
  ['a wrong cluster', { cluster: 'other' }, 'wrong-cluster'],
  ['a cluster that is none', { cluster: '\ufeffholdfast' }, 'failed'],
  ['a token that is none', { token: 'short' }, 'failed'],
])('%s is told at once', async (_, options, code) => {
  const address = await door().listen()
  await expect(dial(address, options)).rejects.toMatchObject({ attempts: [{ code }] })
})

test.each(['ws://127.0.0.1:9/#part', 'ws://me@127.0.0.1:9', 'http://127.0.0.1:9', 'nonsense'])(
  'an address like %s is refused at once',
  async (address) => {
    await expect(dial(address)).rejects.toThrow('an address looks like ws://127.0.0.1:7400')
  },
)

test('the client notices a tunnel, and never lets its lease end with the connection', async () => {
  const address = await door().listen()
  const tunnel = createServer((near) => {
    const far = connect(Number(new URL(address).port), '127.0.0.1')
    for (const one of [near, far]) one.on('error', () => one.destroy())
    near.pipe(far).pipe(near)
  })
  open.push(tunnel)
  await once(tunnel.listen(0, '127.0.0.1'), 'listening')
  const through = `ws://127.0.0.1:${(tunnel.address() as AddressInfo).port}`
  expect(await dial(through, { outliveMs: 0 })).toMatchObject({ mayBreak: true })
  expect(await dial(address)).toMatchObject({ mayBreak: false })
})

test('a node with TLS: the error names what the client lacks', async () => {
  const folder = new URL('../../../transport-ws/test/certificates/', import.meta.url)
  const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, folder), 'utf8')
  const address = await door(0, {}, { cert: pem('n1-cert'), key: pem('n1-key') }).listen()
  await expect(dial(address)).rejects.toThrow('authority in NODE_EXTRA_CA_CERTS')
  const plain = dial(address.replace('wss:', 'ws:'), { patienceMs: 0 })
  await expect(plain).rejects.toThrow('if the node uses TLS, write wss://')
})

test.each([
  [502, true, 'no node answers behind the proxy'],
  [504, true, 'no node answers behind the proxy'],
  [429, true, 'a proxy'],
  [401, false, 'a proxy does not pass this request on'],
  [404, true, 'a proxy does not pass this request on'],
  [426, false, 'the headers Upgrade and Connection'],
  [301, false, 'it redirects to /locks/'],
])('the status %i of a proxy is no wrong token', async (status, mayPass, words) => {
  const headers = status === 301 ? { location: '/locks/' } : {}
  const proxy = createWebServer((_, response) => void response.writeHead(status, headers).end())
  open.push(proxy)
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const address = `ws://127.0.0.1:${(proxy.address() as AddressInfo).port}/locks`
  const error = await dial(address, { patienceMs: 0 }).catch((failure) => failure)
  expect(error.attempts).toMatchObject([{ mayPass, detail: expect.stringContaining(words) }])
  expect(error.message).not.toContain('token')
})

test.each(['EPERM', 'EACCES', 'EHOSTDOWN', 'ENETDOWN', 'ENOBUFS', 'EAI_FAIL', 'EUNHEARD'])(
  'a dial that fails with %s is tried again',
  async (code) => {
    const lookup = vi
      .spyOn(dns, 'lookup')
      .mockImplementation(((_: never, __: never, done: (error: Error) => void) =>
        setImmediate(done, Object.assign(new Error(code), { code }))) as never)
    open.push({ close: () => lookup.mockRestore() })
    await expect(dial('wss://n1.invalid:1', { patienceMs: 0 })).rejects.toMatchObject({
      attempts: [{ mayPass: true, detail: expect.stringContaining(code) }],
    })
  },
)

test('a name with two addresses: the error has the cause of each', async () => {
  const { port } = new URL(await freeAddress())
  const both = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }))
  const lookup = vi
    .spyOn(dns, 'lookup')
    .mockImplementation(((_: never, __: never, done: (...all: unknown[]) => void) =>
      done(null, both)) as never)
  open.push({ close: () => lookup.mockRestore() })
  const detail = expect.stringMatching(/ECONNREFUSED 127.0.0.1.*ECONNREFUSED 127.0.0.2/)
  await expect(dial(`ws://localhost:${port}`, { patienceMs: 0 })).rejects.toMatchObject({
    attempts: [{ detail, mayPass: true }],
  })
})

test.for([
  ['always the same order', (records) => records],
  ['another order each time', (records) => records.reverse()],
])(
  'each dial of a name begins with another record, when the resolver gives %s',
  async ([, order], { skip }) => {
    const reached: (string | undefined)[] = []
    const listen = async (port: number, host: string) => {
      const server = createServer((socket) => reached.push(socket.localAddress) && socket.destroy())
      open.push(server)
      await once(server.listen(port, host), 'listening').catch(() => skip(`${host} is not here`))
      return (server.address() as AddressInfo).port
    }
    const port = await listen(await listen(0, '127.0.0.1'), '127.0.0.2')
    const records = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }))
    const lookup = vi
      .spyOn(dns, 'lookup')
      .mockImplementation(((_, __, done) => setImmediate(done, null, [...order(records)])) as never)
    open.push({ close: () => lookup.mockRestore() })
    for (const scheme of ['ws', 'wss', 'tcp', 'tls'].flatMap((one) => [one, one]))
      await expect(dial(`${scheme}://localhost:${port}`, { patienceMs: 0 })).rejects.toThrow()
    expect([0, 2, 4, 6].map((at) => new Set(reached.slice(at, at + 2)).size)).toEqual([2, 2, 2, 2])
  },
)

test.each([false, true])(
  'a balancer is dialed again while its first node is silent (in a move: %s)',
  async (isFailover) => {
    const address = await door().listen()
    const sockets: Socket[] = []
    const balancer = createServer((near) => {
      near.on('error', () => near.destroy())
      if (sockets.push(near) === 1) return void near.resume()
      const far = connect(Number(new URL(address).port), '127.0.0.1').on('error', () =>
        near.destroy(),
      )
      near.pipe(far).pipe(near)
    })
    open.push({ close: () => balancer.close() })
    await once(balancer.listen(0, '127.0.0.1'), 'listening')
    const through = `ws://127.0.0.1:${(balancer.address() as AddressInfo).port}`
    const openPort = createPortOpener([through], { token, patienceMs: 0 })
    ;(await openPort(undefined, undefined, undefined, isFailover)).close('the test is over')
    await expect.poll(() => sockets.every((socket) => socket.destroyed)).toBe(true)
  },
)

test('a dial finds a node that the program hears of meanwhile', async () => {
  const [given, named, others] = [await freeAddress(), await door().listen(), new Map()]
  const openPort = createPortOpener([given], { token, patienceMs: 60_000 })
  const port = await openPort(undefined, others, () => others.set(named, token), true)
  port.close('the test is over')
  expect(port).toMatchObject({ mayBreak: false })
})

test('the signal ends the waiting', async () => {
  const signal = AbortSignal.timeout(20)
  await expect(dial(await freeAddress(), { signal })).rejects.toThrow('timeout')
})

test('many who dial a node that never answers hold up nobody for long', async () => {
  const silent = createServer().listen(0, '127.0.0.1')
  open.push(silent)
  await once(silent, 'listening')
  const { port } = silent.address() as AddressInfo
  const address = await door().listen()
  const reached: (number | undefined)[] = []
  const onSocket = (news: unknown): void => {
    reached.push((news as { readonly socket: Socket }).socket.localPort)
  }
  subscribe('net.server.socket', onSocket)
  open.push({ close: () => unsubscribe('net.server.socket', onSocket) })
  const stop = new AbortController()
  const lost = Array.from({ length: 64 }, () =>
    dial(`ws://127.0.0.1:${port}`, { signal: stop.signal }),
  )
  await dial(address)
  // It has not stood in line behind them.
  expect(reached.slice(0, lost.length / 2)).toContain(Number(new URL(address).port))
  stop.abort(new Error('enough'))
  const ends = await Promise.allSettled(lost)
  expect(ends.every(({ status }) => status === 'rejected')).toBe(true)
})

test('a silent address does not hold up the next one', async () => {
  const address = await door().listen()
  const sockets: Socket[] = []
  const silent = createServer((socket) => sockets.push(socket.resume())).listen(0, '127.0.0.1')
  await once(silent, 'listening')
  open.push({ close: () => silent.close() })
  const dead = `ws://127.0.0.1:${(silent.address() as AddressInfo).port}`
  const openPort = createPortOpener([dead, address], { token })
  const dialed: Socket[] = []
  let wasSilentOpen = false
  const onDial = (news: unknown): void => {
    wasSilentOpen = dialed.some((socket) => !socket.destroyed)
    dialed.push((news as { readonly socket: Socket }).socket)
  }
  // The client dials the good address while it still waits for the silent one.
  subscribe('net.client.socket', onDial)
  ;(await openPort(undefined)).close('the test is over')
  unsubscribe('net.client.socket', onDial)
  expect(wasSilentOpen).toBe(true)
  await expect.poll(() => sockets.every((socket) => socket.destroyed)).toBe(true)
})

test('an address that a node has named gets only the token that it had then', async () => {
  const [given, named] = [await freeAddress(), await door().listen()]
  const withdraw = await publishLoopbackToken(Number(new URL(named).port), token)
  open.push({ close: withdraw })
  const openPort = createPortOpener([given], { patienceMs: 0 })
  const dialing = openPort(undefined, new Map([[named, 'the-token-of-an-earlier-node']]))
  await expect(dialing).rejects.toMatchObject({
    attempts: [{ code: 'refused', mayPass: true }, {}],
  })
})

test('a failover needs no token file, until the node refuses the last token', async () => {
  const address = await door().listen()
  const openPort = createPortOpener([address], { patienceMs: 0 })
  const failOver = () => openPort(undefined, undefined, undefined, true)
  const publish = (text) => publishLoopbackToken(Number(new URL(address).port), text)
  open.push({ close: await publish('the-token-of-an-earlier-node') })
  await readLocalToken(address, false)
  const withdraw = await publish(token)
  await expect(failOver()).rejects.toThrow('token')
  await vi.waitFor(async () => (await failOver()).close('done'), 60_000)
  await withdraw()
  expect((await failOver()).close('done')).toBeUndefined()
})
