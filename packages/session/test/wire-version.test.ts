import { expect, test } from 'vitest'
import { textOfOffer } from '../src/model/offer.ts'
import {
  createCallReader,
  createCallWriter,
  createEventReader,
  createEventWriter,
  PeerVersion,
} from '../src/wire.ts'

const resource = { space: 'files', name: 'f' }
const range = { start: 0n, end: 9n }
const terms = { mode: 'EX', noQueue: false, useValue: false, notify: false, anyOrder: true }
const request = { kind: 'request', call: 1, lock: 1, resource, ...terms, range, owner: 'o' }
const grant = { kind: 'completion', call: 1, lock: 1, outcome: 'granted', mode: 'EX', range }
const lock = { resource, node: 'n', session: '1', lock: 1, queue: 'granted', master: 'n', forMs: 0 }
const report = { kind: 'report', call: 2, locks: [{ ...lock, label: 'why' }] }
const query = { kind: 'query', call: 2, what: 'locks' }
const inTheWayOf = { mode: 'EX' }

/** An end of version 1 has no `peer`. Each function returns the head of an item, and the item as it arrives. */
function connection({ client = 2, node = 2 }) {
  const endOf = (version) => ({
    frameBytesMax: 65_536,
    ...(version > 1 && { peer: new PeerVersion() }),
  })
  const [near, far] = [endOf(client), endOf(node)]
  const way = (writer, reader) => (item) => {
    const [frame] = writer.encode([item])
    return [frame[1], ...reader.decode(frame).items]
  }
  const send = way(createCallWriter(near), createCallReader(far))
  const tell = way(createEventWriter(far), createEventReader(near))
  const secret = 'a'.repeat(48)
  const ticket = client > 1 ? textOfOffer({ secret, lasts: false }) : secret
  send({ kind: 'ticket', call: 0, outliveMs: 0, ticket })
  const [, pong] = tell({ kind: 'pong', call: 1, sent: 1, authorityMs: 1 })
  return { send, tell, pong }
}

test('two ends of version 2 use labels, new filters and the forms with ranges', () => {
  const { send, tell } = connection({})
  const asked = { ...query, filter: { resource, inTheWayOf } }
  expect([send(request), tell(grant)]).toEqual([
    [6, request],
    [6, grant],
  ])
  expect([send({ ...request, label: 'why' })[1].label, tell(report)[1]]).toEqual(['why', report])
  expect(send(asked)).toEqual([0, { ...asked, version: 7 }])
})

test.each([{ timeoutMs: 5_000 }, { label: 'für' }, { timeoutMs: 0.5, label: 'why' }])(
  'a request with %o travels in a fixed form',
  (options) => {
    const { anyOrder: _, range: __, owner: ___, ...plain } = request
    expect(connection({}).send({ ...plain, ...options })).toEqual([7, { ...plain, ...options }])
  },
)

test('only a client that has named version 3 hears of the directory and of branches', () => {
  const { send, tell } = connection({})
  const times = { forMs: 0, silentMs: 0, held: 0, waiting: 0 }
  const session = { node: 'n', session: '1', program: { name: 'p' }, ...times }
  const known = { kind: 'report', call: 2, sessions: [session] }
  const sessions = [{ ...session, branches: ['m/2'] }]
  const whole = { ...known, sessions, directory: [{ id: 1, weight: 1 }] }
  expect(tell(whole)[1]).toEqual(known)
  send(query)
  expect(tell(whole)[1]).toEqual(whole)
})

test('only a client that has named version 6 hears whom a lock belongs to', () => {
  const { send, tell } = connection({})
  const whole = { ...report, locks: [{ ...report.locks[0], handedOver: true, ofSession: true }] }
  expect(tell(whole)[1]).toEqual(report)
  send(query)
  expect(tell(whole)[1]).toEqual(whole)
})

test('a node of version 1 gets none of them', () => {
  const { send } = connection({ node: 1 })
  expect(send({ ...request, label: 'why' })).toEqual([0, request])
  const filter = { resource, inTheWayOf, contended: true, search: 'f' }
  expect(send({ ...query, filter })).toEqual([0, { ...query, filter: { resource } }])
})

test('a client of version 1 gets neither the version nor a new form', () => {
  const { tell, pong } = connection({ client: 1 })
  expect(pong).not.toHaveProperty('version')
  expect(tell(grant)).toEqual([0, grant])
})

test('only a client that has named version 3 gets a threat, which an earlier one would refuse', () => {
  const pong = { kind: 'pong', call: 2, sent: 1, authorityMs: 1 }
  const ping = { kind: 'ping', call: 2, sent: 1 }
  const { send, tell } = connection({})
  expect(tell({ ...pong, threat: 'why' })[1]).toEqual(pong)
  expect([send(ping)[1], send(ping)[1]]).toEqual([{ ...ping, version: 7 }, ping])
  expect(tell({ ...pong, threat: 'why' })[1].threat).toBe('why')
})

test('a node of version 2 gets no version in a ping', () => {
  const peer = new PeerVersion()
  peer.heardEvent({ kind: 'pong', call: 1, sent: 1, authorityMs: 1, version: 2 })
  expect(peer.callFor({ kind: 'ping', call: 2, sent: 1 })).not.toHaveProperty('version')
})

test('only a node of version 3 hears that a session is in a joint party', () => {
  const ping = { kind: 'ping', call: 2, sent: 1, isJoint: true }
  expect(connection({}).send(ping)[1].isJoint).toBe(true)
  expect(connection({ node: 1 }).send(ping)[1]).not.toHaveProperty('isJoint')
})

test.for([3, 4])('a client of version %i hears of tokens only if it knows of them', (version) => {
  const peer = new PeerVersion()
  peer.heardCall({ kind: 'ping', call: 1, sent: 1, version })
  const pong = peer.eventFor({ kind: 'pong', call: 1, sent: 1, authorityMs: 1, wantsToken: true })
  const { sessions } = peer.eventFor({
    kind: 'report',
    call: 2,
    sessions: [{ isTokenRemoved: true }],
  })
  expect(['wantsToken' in pong, 'isTokenRemoved' in sessions[0]]).toEqual([
    version > 3,
    version > 3,
  ])
})

test.for([4, 5, 6])('an end of version %i hears of tasks only if it knows of them', (version) => {
  const [client, node] = [new PeerVersion(), new PeerVersion()]
  client.heardCall({ kind: 'ping', call: 1, sent: 1, version })
  node.heardEvent({ kind: 'pong', call: 1, sent: 1, authorityMs: 1, version })
  const ping = node.callFor({ kind: 'ping', call: 2, sent: 1, tasks: [] })
  const { locks } = client.eventFor({ ...report, locks: [{ ...lock, taskHolds: [2] }] })
  expect(['tasks' in ping, 'taskHolds' in locks[0]]).toEqual([version > 5, version > 5])
  expect('isLoss' in node.callFor({ kind: 'close', call: 3, isLoss: true })).toBe(version > 5)
})

test.for([6, 7])('a client of version %i hears of awaited sessions only from 7 on', (version) => {
  const client = new PeerVersion()
  client.heardCall({ kind: 'ping', call: 1, sent: 1, version })
  const { status } = client.eventFor({ kind: 'report', call: 2, status: { awaited: {} } })
  expect('awaited' in status).toBe(version > 6)
})

test('a ping keeps `renews` whatever the version, so that no other lease passes for that one', () => {
  const ping = {
    kind: 'ping',
    call: 1,
    sent: 0,
    renews: { session: 'n/1', secret: 'a'.repeat(32) },
  }
  expect(new PeerVersion().callFor(ping)).toEqual(ping)
})

test.for([6, 7])(
  'a node of version %i hears of proven waits only if it knows of them',
  (version) => {
    const node = new PeerVersion()
    node.heardEvent({ kind: 'pong', call: 1, sent: 1, authorityMs: 1, version })
    const wait = { call: 2, lock: 2, holds: [1], proven: 0, mayFail: true }
    const { tasks } = node.callFor({ kind: 'ping', call: 3, sent: 1, tasks: [wait] })
    expect('proven' in tasks[0]).toBe(version > 6)
  },
)
