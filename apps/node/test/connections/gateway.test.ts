import { connect } from '@holdfast/client'
import { TIMING_DEFAULT } from '@holdfast/membership'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { createCallWriter } from '@holdfast/session/wire'
import type { ChannelEvents, SendResult } from '@holdfast/transport'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { createGateway, GATEWAY_LIMITS } from '../../src/gateway/gateway.ts'
import { createNode, type Node, type NodeEvent } from '../../src/index.ts'
import { connectRaw } from '../support/raw-client.ts'

const token = 'a-token-for-the-clients'
const frameBytesMax = 65_536
let node: Node
let events: NodeEvent[]

/** By default no lease ends while a test may run. */
async function start(sessionLeaseMs = 3_600_000): Promise<void> {
  await node?.close()
  events = []
  node = await createNode({
    name: 'n1',
    listen: { port: 0 },
    clientToken: token,
    timing: { ...TIMING_DEFAULT, promiseMs: 3_600_000 },
    limits: { sessionLeaseMs, sessionCallsMax: 3, channelsMax: 2 },
    onEvent: (event) => events.push(event),
  })
}

beforeEach(() => start())
afterEach(() => node.close())

const rawClient = () => connectRaw(node.address, token)

const request = (call: number, name = 'b'): SessionCall => ({
  kind: 'request',
  call,
  lock: call,
  resource: { space: 'a', name },
  mode: 'EX',
  noQueue: false,
  useValue: false,
  notify: false,
  alone: true,
})

test('a bad frame ends that one channel, with a reason, and nobody else is touched', async () => {
  await using other = await connect(node.address, { token })
  const client = await rawClient()
  client.channel.send(new Uint8Array([0xc1, 1, 2, 3]))
  await client.closed
  const turnedAway = events.find(({ kind }) => kind === 'client-turned-away')
  expect(turnedAway).toMatchObject({ client: 'raw', reason: expect.stringContaining('bad frame') })
  await other.lockspace('a').request('b', (lock) => expect(lock.held).toBe(true))
})

test('a client that was turned away keeps its locks for as long as it may trust them', async () => {
  await start(1_500)
  await using other = await connect(node.address, { token })
  const client = await rawClient()
  client.say(request(1))
  expect(await client.until('completion')).toMatchObject({ outcome: 'granted' })
  const sent = performance.now()
  client.say({ kind: 'ping', call: 2, sent: 0 })
  const { authorityMs } = await client.until('pong')
  client.channel.send(new Uint8Array([0xc1]))
  await other.lockspace('a').acquire('b')
  expect(performance.now()).toBeGreaterThan(sent + authorityMs)
})

test('a session is told when it opens and when it ends, with its client and where it came from', async () => {
  const client = await rawClient()
  const { session } = await client.until('opened')
  client.channel.close()
  await expect.poll(() => events.some(({ kind }) => kind === 'session-ended')).toBe(true)
  const from = expect.stringMatching(/^127\.0\.0\.1:\d+$/)
  const told = events.filter(({ kind }) => kind.startsWith('session-'))
  expect(told).toEqual([
    { kind: 'session-opened', session, client: 'raw', from },
    {
      kind: 'session-ended',
      session,
      client: 'raw',
      from,
      forMs: expect.any(Number),
      reason: 'gone',
      detail: 'the connection ended (1000)',
    },
  ])
})

test('a session that says nothing for its lease is ended', async () => {
  await start(200)
  const client = await rawClient()
  client.say(request(1))
  expect(await client.until('closed')).toMatchObject({ reason: 'session-expired' })
})

test('calls over the limit of a session are refused, unlocks are not', async () => {
  const client = await rawClient()
  await client.until('opened')
  client.say(request(1, 'held'))
  await client.until('completion')
  client.say(...[2, 3, 4].map((call) => request(call, 'held')), request(5, 'other'))
  await expect
    .poll(() => client.heard.filter((event) => event.kind === 'completion').at(-1))
    .toMatchObject({ call: 5, outcome: 'refused' })
  client.say({ kind: 'query', call: 7, what: 'locks' })
  expect(await client.until('refused')).toMatchObject({ call: 7 })
  client.say({ kind: 'unlock', call: 6, lock: 1 })
  await expect
    .poll(() => client.heard.filter((event) => event.kind === 'completion'))
    .toContainEqual(expect.objectContaining({ call: 6, outcome: 'unlocked' }))
  for (const call of [8, 9, 10, 11]) {
    client.say({ kind: 'query', call, what: 'status' })
    await expect.poll(() => client.heard.at(-1)).toMatchObject({ kind: 'report', call })
  }
})

test('a queued conversion counts towards that limit', async () => {
  const client = await rawClient()
  const reader = (call: number) => ({ ...request(call), mode: 'PR' }) as SessionCall
  const plain = { noQueue: false, queueFair: false, useValue: false }
  client.say({ kind: 'ticket', call: 0, ticket: `v2-lasting-${'f'.repeat(32)}`, outliveMs: 0 })
  client.say(reader(1), reader(2), { kind: 'convert', call: 3, lock: 1, mode: 'EX', ...plain })
  await client.until('queued')
  client.say(request(4), request(5), request(6), { kind: 'ping', call: 7, sent: 0 })
  await client.until('pong')
  expect(client.heard).toContainEqual(expect.objectContaining({ call: 6, outcome: 'refused' }))
})

test('a channel over the limit is refused at its first call', async () => {
  await rawClient()
  await rawClient()
  const third = await rawClient()
  third.say(request(1))
  await third.closed
  expect(third.heard).toMatchObject([{ kind: 'closed', reason: 'refused' }])
})

test('a channel that takes nothing because the client has just died frees its locks at once', async () => {
  const { frames, gone, abandoned, deliver } = fakeGateway('refused')
  deliver({ kind: 'opened', session: 's', leaseMs: 1, node: 'n1' })
  await Promise.resolve()
  frames.onClose('the connection ended')
  expect([gone, abandoned]).toEqual([[1], []])
})

test('a client that does not read is turned away', async () => {
  const { gone, abandoned, closed, deliver } = fakeGateway('refused')
  deliver({ kind: 'opened', session: 's', leaseMs: 1, node: 'n1' })
  await expect.poll(() => closed).toEqual(['the client does not read its answers'])
  expect([gone, abandoned]).toEqual([[], [1]])
})

/** A gateway with one channel, of which a test plays both sides. */
function fakeGateway(result: SendResult) {
  const gone: number[] = []
  const abandoned: number[] = []
  const closed: (string | undefined)[] = []
  let deliver = (_: SessionEvent): void => undefined
  let frames: ChannelEvents | undefined
  const gateway = createGateway({
    dispatcher: {
      open: (_, onEvents) => {
        deliver = (event) => onEvents([event])
        return 1
      },
      call: () => undefined,
      hasRoom: () => undefined,
      gone: (session) => gone.push(session),
      abandon: (session) => abandoned.push(session),
      deliver: () => undefined,
      closeAll: () => undefined,
    },
    frameBytesMax,
    limits: GATEWAY_LIMITS,
    onTurnedAway: () => undefined,
    onSession: () => undefined,
  })
  gateway.accept({
    remote: { cluster: 'c', node: 'raw', incarnation: '0123456789abcdef', role: 'client' },
    dialed: false,
    send: () => result,
    queuedBytes: 0,
    pause: () => undefined,
    resume: () => undefined,
    receive: (given) => {
      frames = given
    },
    close: (reason) => closed.push(reason),
  })
  if (frames === undefined) throw new Error('the gateway does not listen')
  return { frames, gone, abandoned, closed, deliver: (event) => deliver(event) }
}

test('a frame that came twice ends the session', async () => {
  const client = await rawClient()
  const frames = createCallWriter({ frameBytesMax }).encode([request(1)])
  for (const frame of [...frames, ...frames]) client.channel.send(frame)
  await client.closed
})
