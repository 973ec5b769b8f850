import { expect, test } from 'vitest'
import { textOfOffer } from '../src/model/offer.ts'
import * as wire from '../src/wire.ts'

const offer = textOfOffer({ secret: 'a'.repeat(48), lasts: false })
const ticket = { kind: 'ticket', call: 0, outliveMs: 0, ticket: offer }
const opened = { kind: 'opened', session: 'n1/1', leaseMs: 1_000, node: 'n1' }
const ping = { kind: 'ping', call: 1, sent: 1 }
const pong = { kind: 'pong', call: 1, sent: 1, authorityMs: 1 }

/** An end without a `PeerVersion` sends what the test gives it. Each function returns the items as they arrive. */
function connection({ client, node }: Record<string, wire.PeerVersion>) {
  const [near, far] = [client, node].map((peer) => ({ frameBytesMax: 65_536, peer }))
  const way =
    (writer, reader) =>
    (...items) =>
      writer.encode(items).flatMap((frame) => reader.decode(frame).items)
  return {
    send: way(wire.createCallWriter(near), wire.createCallReader(far)),
    tell: way(wire.createEventWriter(far), wire.createEventReader(near)),
  }
}

test('the client names its version once, in its first ping', () => {
  const [client, node] = [new wire.PeerVersion(), new wire.PeerVersion()]
  const { send, tell } = connection({ client, node })
  send(ticket)
  expect(tell(opened)).toMatchObject([{ kind: 'pong', authorityMs: 0, version: 9 }, opened])
  expect([send(ping, ping), tell(pong)]).toEqual([[{ ...ping, version: 9 }, ping], [pong]])
  expect([client.refusal, node.refusal]).toEqual([undefined, undefined])
})

test('a node that opens no session does not greet', () => {
  const closed = { kind: 'closed', reason: 'refused' }
  expect(connection({ node: new wire.PeerVersion() }).tell(closed)).toEqual([closed])
})

const VERSIONS = [
  [undefined, true],
  [2, true],
  [7, true],
  [8, false],
  [9, false],
] as const
const tooOld = (who) =>
  `the ${who} runs Holdfast 0.4.0 or earlier, which is too old: upgrade all nodes, programs and agents to 0.5.0 first`

test.each(VERSIONS)('a client of version %s is refused: %s', (version, isRefused) => {
  const node = new wire.PeerVersion()
  connection({ node }).send(ticket, { ...ping, ...(version && { version }) }, ping)
  expect(node.refusal).toBe(isRefused ? tooOld('client') : undefined)
})

test.each(VERSIONS)('a node of version %s is refused: %s', (version, isRefused) => {
  const client = new wire.PeerVersion()
  const { send, tell } = connection({ client })
  send(ticket)
  tell(opened, { ...pong, ...(version && { version }) }, pong)
  expect(client.refusal).toBe(isRefused ? tooOld('node') : undefined)
})

test.each([{}, { extendedMs: 5 }, { threat: 'none' }])(
  'only a client of version 9 gets the epoch in a pong with %o',
  (more) => {
    const heard = [8, 9].flatMap((version) => {
      const { send, tell } = connection({ node: new wire.PeerVersion() })
      send(ticket, { ...ping, version })
      return tell({ ...pong, ...more, epoch: 7 })
    })
    expect(heard).toEqual([
      { ...pong, ...more },
      { ...pong, ...more, epoch: 7 },
    ])
  },
)

test('a handshake without an offer is refused', () => {
  const node = new wire.PeerVersion()
  connection({ node }).send({ ...ticket, ticket: 'a'.repeat(48) })
  expect(node.refusal).toBe(tooOld('client'))
})

test("a node that does not greet is refused on the keepalive thread's connection, too", () => {
  const client = new wire.PeerVersion()
  const { send, tell } = connection({ client })
  send({ kind: 'spare', call: 0 }, ping)
  tell(opened, pong)
  expect(client.refusal).toBe(tooOld('node'))
})

test('a client takes the status of a node of 0.5.0', () => {
  const status = { node: 'n1', state: 'member', epoch: 1, active: true, members: [] }
  const report = { kind: 'report', call: 2, status, reserves: true }
  expect(connection({}).tell(report)).toEqual([report])
})

test.each([{ timeoutMs: 5_000 }, { label: 'für' }, { timeoutMs: 0.5, label: 'why' }])(
  'a request with %o travels in a fixed form',
  (options) => {
    const terms = { mode: 'EX', noQueue: false, useValue: false, notify: false, ...options }
    const request = {
      kind: 'request',
      call: 1,
      lock: 1,
      resource: { space: 's', name: 'a' },
      ...terms,
    }
    const [frame] = wire.createCallWriter({ frameBytesMax: 65_536 }).encode([request])
    expect([frame[1], connection({}).send(request)]).toEqual([7, [request]])
  },
)
