// @module-tag extended
/** Nothing that a client or a peer does during a node's start halts the node. */
import { once } from 'node:events'
import { connect as connectTcp } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { createCallWriter } from '@holdfast/session/wire'
import type { Channel, Transport } from '@holdfast/transport'
import { createMemoryNetwork } from '@holdfast/transport/memory'
import { tcpTransport } from '@holdfast/transport-tcp'
import { webSocketTransport } from '@holdfast/transport-ws'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createGateway, GATEWAY_LIMITS } from '../../src/gateway/gateway.ts'
import { createNode } from '../../src/index.ts'
import { EarlyChannels } from '../../src/run/early-channels.ts'
import { bothProtocols } from '../../src/run/transport-setup.ts'
import { MemoryNodes, patient } from '../support/memory-nodes.ts'

const tokens = { client: 'a-token-for-the-clients', peer: 'a-token-for-the-nodes' }
const identityOf = (role) => ({
  cluster: 'holdfast',
  node: 'early',
  incarnation: '0123456789abcdef',
  role,
})
const secret = 'a'.repeat(32)
const terms = { lock: 1, mode: 'EX', useValue: false, notify: false }
const resource = { space: 's', name: 'early' }
const calls = [
  { kind: 'ping', sent: 0 },
  { kind: 'request', ...terms, resource, noQueue: false },
  { kind: 'adopt', ...terms, resource },
  { kind: 'unlock', lock: 1 },
  ...['status', 'locks', 'sessions'].map((what) => ({ kind: 'query', what })),
  ...['status', 'locks'].map((what) => ({ kind: 'query', what, scope: 'cluster' })),
  { kind: 'open-space', space: 't' },
  { kind: 'revoke', target: 'n1/1' },
  { kind: 'order', order: 'resume n1' },
  { kind: 'attach', secret, route: 2, locks: 1, outliveMs: 0 },
  ...['confirm', 'reclaims-end', 'purge', 'save', 'spare', 'close'].map((kind) => ({ kind })),
].map((call, at) => ({ ...call, call: at + 1 }))
const framesOf = (some) => createCallWriter({ frameBytesMax: 65_536 }).encode(some)
/** What a dialer sends: nothing, garbage, a flood, all calls, or one of them. */
const scripts = [
  [],
  [new Uint8Array([0xc1, 1, 2])],
  framesOf(Array(5_000).fill(calls[0])),
  framesOf(calls),
  ...calls.map((call) => framesOf([call])),
]

/** Plays each script as a client and as a peer, with and without a disconnect. */
async function misbehave(create: (identity) => Transport, address: string): Promise<void> {
  for (const role of ['client', 'peer']) {
    const transport = create(identityOf(role))
    onTestFinished(() => transport.close())
    for (const [at, frames] of [...scripts, ...scripts].entries()) {
      const channel = await transport.dial({ address })
      channel.receive({ onFrame: () => undefined, onClose: () => undefined })
      for (const frame of frames) channel.send(frame)
      await delay(1)
      if (at < scripts.length) channel.close('timed out')
    }
  }
}

/** The transport listens during `meanwhile`, and the node's start goes on afterwards. */
function slowToStart(
  transport: Transport,
  meanwhile: (address: string) => Promise<void>,
  canPause = true,
): Transport {
  const plain = ({ pause: _, resume: _r, queuedBytes: _q, ...channel }: Channel) => channel
  return {
    local: transport.local,
    limits: transport.limits,
    dial: (...args) => transport.dial(...args),
    close: () => transport.close(),
    onChannel: (accept) => transport.onChannel((one) => accept(canPause ? one : plain(one))),
    async listen() {
      const address = await transport.listen()
      await meanwhile(address)
      return address
    },
  }
}

const network = createMemoryNetwork()
const inMemory = (identity) => network.transport(identity)
const onPort = (isPlain) => (identity) =>
  bothProtocols({ identity, tokens, listen: { host: '127.0.0.1', port: 0 } }, isPlain)

test.each([
  ['WebSockets', onPort(false), (identity) => webSocketTransport({ identity, tokens }), true],
  ['TCP', onPort(true), (identity) => tcpTransport({ identity, tokens }), true],
  ['a custom transport', inMemory, inMemory, true],
  ['a transport that cannot pause', inMemory, inMemory, false],
])('a node starts despite early dialers over %s', async (_, listener, dialer, canPause) => {
  await using node = await createNode({
    name: 'n1',
    quickStart: true,
    ...patient,
    transport: (identity) =>
      slowToStart(listener(identity), (address) => misbehave(dialer, address), canPause),
  })
  await using cluster = await node.connect()
  expect((await cluster.lockspace('s').acquire('a')).held).toBe(true)
})

test('an evicted node restarts despite early dialers', async () => {
  await using nodes = new MemoryNodes()
  const kinds: string[] = []
  const dialer = (identity) => nodes.network.transport(identity)
  const meanwhile = async (address) => {
    if (kinds.includes('restarting')) await misbehave(dialer, address)
  }
  const [n1, n2] = await Promise.all([
    nodes.start('n1', {
      onEvent: ({ kind }) => kinds.push(kind),
      transport: (identity) => slowToStart(dialer(identity), meanwhile, false),
    }),
    nodes.start('n2'),
    nodes.start('n3'),
  ])
  const members = async () => (await n2.status()).members.map(({ node }) => node)
  await expect.poll(members).toHaveLength(3)
  nodes.cutOff('n1')
  await expect.poll(members).not.toContain('n1')
  nodes.cutOff(undefined)
  expect(
    await Promise.race([
      n1.stopped,
      expect
        .poll(members)
        .toContain('n1')
        .then(() => 'back'),
    ]),
  ).toBe('back')
  expect(kinds).toContain('restarting')
})

test('a starting node answers over HTTP, and survives garbage there', async () => {
  let http = ''
  const codes: number[] = []
  const meanwhile = async () => {
    for (const text of [
      '\0\0\0',
      'GET /readyz HTTP/1.1\r\nHost: a\r\n\r\n',
      'GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n',
    ]) {
      const socket = connectTcp(Number(new URL(http).port), '127.0.0.1')
      await once(socket.end(text).resume(), 'close')
    }
    codes.push((await fetch(`${http}/livez`)).status)
  }
  await using _node = await createNode({
    name: 'n1',
    quickStart: true,
    http: { port: 0 },
    transport: (identity) => slowToStart(inMemory(identity), meanwhile),
    onEvent(event) {
      if (event.kind === 'http-started') http = event.address
    },
  })
  expect([...codes, (await fetch(`${http}/metrics`)).status]).toEqual([200, 200])
})

test('a channel that has ended before the gateway gets it takes no slot', () => {
  const dispatcher = { open: () => 1, gone: vi.fn() }
  const limits = { ...GATEWAY_LIMITS, channelsMax: 1 }
  const gateway = createGateway({ dispatcher, limits, frameBytesMax: 65_536 })
  const ended = { remote: identityOf('client'), receive: ({ onClose }) => onClose('gone') }
  for (let at = 0; at < 3; at += 1) gateway.accept(ended)
  expect(dispatcher.gone).toHaveBeenCalledTimes(3)
})

test('a starting node keeps few clients, and does not read from them', () => {
  const [early, accept] = [new EarlyChannels(1), vi.fn()]
  const [first, second, peer] = ['client', 'client', 'peer'].map((role) => ({
    remote: identityOf(role),
    pause: vi.fn(),
    resume: vi.fn(),
    close: vi.fn(),
  }))
  for (const channel of [first, second, peer]) early.add(channel)
  expect([first.pause, first.resume, second.close].map(({ mock }) => mock.calls.length)).toEqual([
    1, 0, 1,
  ])
  early.passTo(accept)
  expect(accept.mock.calls.flat()).toEqual([first, peer])
  expect(first.resume).toHaveBeenCalled()
})
