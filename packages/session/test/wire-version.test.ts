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
  expect(tell(opened)).toMatchObject([{ kind: 'pong', authorityMs: 0, version: 8 }, opened])
  expect([send(ping, ping), tell(pong)]).toEqual([[{ ...ping, version: 8 }, ping], [pong]])
  expect([client.refusal, node.refusal]).toEqual([undefined, undefined])
})

test('a node that opens no session does not greet', () => {
  const closed = { kind: 'closed', reason: 'refused' }
  expect(connection({ node: new wire.PeerVersion() }).tell(closed)).toEqual([closed])
})

const RELEASES = [
  [undefined, '0.1.0'],
  [2, '0.1.0'],
  [4, '0.2.0'],
  [6, '0.3.0'],
  [7, undefined],
  [8, undefined],
] as const

test.each(RELEASES)('a client of version %s is refused as %s', (version, release) => {
  const node = new wire.PeerVersion()
  connection({ node }).send(ticket, { ...ping, ...(version && { version }) })
  expect(/the client runs Holdfast (\S+),/.exec(node.refusal)?.[1]).toBe(release)
})

test.each(RELEASES)('a node of version %s is refused as %s', (version, release) => {
  const client = new wire.PeerVersion()
  const { send, tell } = connection({ client })
  send(ticket)
  tell(opened, { ...pong, ...(version && { version }) }, pong)
  expect(/the node runs Holdfast (\S+),/.exec(client.refusal)?.[1]).toBe(release)
})

test('a handshake without an offer is refused', () => {
  const node = new wire.PeerVersion()
  connection({ node }).send({ ...ticket, ticket: 'a'.repeat(48) })
  expect(node.refusal).toContain('0.1.0')
})

test('a standby connection to a node of 0.4.0 gets pongs without a version', () => {
  const client = new wire.PeerVersion()
  const { send, tell } = connection({ client })
  send({ kind: 'spare', call: 0 }, ping)
  tell(opened, pong)
  expect(client.refusal).toBeUndefined()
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

test.each([7, 8])('a client of version %i gets only the status that it knows', (version) => {
  const { send, tell } = connection({ node: new wire.PeerVersion() })
  const known = { node: 'n1', state: 'member', epoch: 1, active: true, members: [] }
  const status = { ...known, impaired: [{ node: 'n1', what: 'disk', why: 'a', help: 'b' }] }
  send(ticket, { ...ping, version })
  const [report] = tell({ kind: 'report', call: 2, status })
  expect(report.status).toEqual(version === 7 ? known : status)
})

test.each([7, 8])('a client of version %i gets only the pong that it knows', (version) => {
  const { send, tell } = connection({ node: new wire.PeerVersion() })
  send(ticket, { ...ping, version })
  const [pong] = tell({ kind: 'pong', call: 2, sent: 0, authorityMs: 9, isRecovering: true })
  expect(pong.isRecovering).toBe(version === 7 ? undefined : true)
})

test.each([7, 8])('a client of version %i gets only the notice that it knows', (version) => {
  const { send, tell } = connection({ node: new wire.PeerVersion() })
  const [known, range] = [
    { kind: 'blocking', lock: 2, mode: 'EX' },
    { start: 5n, end: 9n },
  ]
  send(ticket, { ...ping, version })
  expect(tell({ ...known, range })).toEqual([version === 7 ? known : { ...known, range }])
})

test.each([7, 8])('a node of version %i gets only the filter that it knows', (version) => {
  const client = new wire.PeerVersion()
  client.heardEvent({ ...pong, version })
  const { filter } = client.callFor({ kind: 'query', call: 2, what: 'locks', filter: { first: 1 } })
  expect(filter).toEqual(version === 7 ? {} : { first: 1 })
})

test.each([7, 8])('a node of version %i gets only the report of tasks that it knows', (version) => {
  const client = new wire.PeerVersion()
  client.heardEvent({ ...pong, version })
  const { tasks, tasksOf } = client.callFor({ ...ping, tasks: [], tasksOf: 'a-secret' })
  expect([tasks, tasksOf]).toEqual([[], version === 7 ? undefined : 'a-secret'])
})

test.each([7, 8])('a client of version %i gets only the counts that it knows', (version) => {
  const node = new wire.PeerVersion()
  node.heardCall({ ...ping, version })
  const members = [{ counts: { grants: 1, waitedMs: 2, orphans: 3 } }]
  const [{ status }] = node.eventsFor([{ kind: 'report', call: 2, status: { members } }])
  expect(status.members[0].counts.orphans).toBe(version === 7 ? undefined : 3)
})
