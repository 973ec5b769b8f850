/** Peers that arrive on the clients' listener, and peers that cannot be reached. */
import { TIMINGS } from '@holdfast/membership/internal'
import { expect, onTestFinished, test } from 'vitest'
import { UnreachablePeers } from '../../src/machine/status/unreachable-peers.ts'
import { bothProtocols } from '../../src/run/transport-setup.ts'

function transport(node: string, { role = 'peer', secure, ...more }: Record<string, unknown> = {}) {
  const options = {
    identity: { cluster: 'test', node, incarnation: '0123456789abcdef', role },
    listen: { host: '127.0.0.1', port: 0 },
    tokens: { peer: 'p'.repeat(16), client: 'c'.repeat(16) },
    limits: { handshakeMs: 60_000 },
  }
  const one = bothProtocols({ ...options, ...more }, false, secure)
  one.onChannel(() => undefined)
  onTestFinished(() => one.close())
  return one
}

test('TLS on the plain port needs the key and the token of a peer, and plain clients still connect', async () => {
  const sharedKey = () => 'k'.repeat(43)
  const secure = transport('secure', { sharedKey })
  await secure.listen()
  const plain = await transport('plain', { secure }).listen()
  const dial = (options = {}, address = plain.replace('ws:', 'wss:')) =>
    transport('n2', options).dial({ address })
  expect((await dial({ sharedKey })).remote.node).toBe('secure')
  await expect(dial({ sharedKey: () => 'x'.repeat(43) })).rejects.toThrow()
  await expect(dial({ sharedKey, tokens: { peer: 'x'.repeat(16) } })).rejects.toThrow('401')
  expect((await dial({ role: 'client' }, plain)).remote.node).toBe('plain')
})

const FAR = 'wss://10.9.0.1:7400'
const LOCAL = 'ws://127.0.0.1:7400'

/** The reports of `b` while its dials to `a` fail for 12 s. */
function reportsOf({
  own = FAR,
  address = FAR,
  neededMs = 12_000,
  store = {},
  view = undefined,
  isFlaky = false,
}) {
  const peers = new UnreachablePeers()
  const status = () => ({ self: { node: 'b', address: own }, store })
  const reports = []
  for (let now = 0; now < 12_000; now += 500) {
    peers.onDialFailed('a', 'refused', now)
    if (now < neededMs) peers.onSend({ node: 'a', address }, now)
    if (isFlaky && now % 3_000 === 0) peers.forget('a')
    const found = peers.takeNew({ view, timing: TIMINGS.fast, status }, now)
    if (found) reports.push(`${now} ${found.help}`)
  }
  return reports
}

test.each([
  [{}, 'let the firewall'],
  [{ address: LOCAL }, 'start a with --host'],
  [{ own: LOCAL }, 'start b with --host'],
  [{ own: LOCAL, address: LOCAL }, 'start a and b with --host'],
])('lasting failures with %j are reported once: %s', (situation, help) => {
  expect(reportsOf(situation)).toEqual([expect.stringContaining(`4000 ${help}`)])
})

test.each([
  ['has left the record', { neededMs: 3_000 }],
  ['has left the view', { view: { members: [] } }],
  ['no longer writes to the store', { store: { wait: {} } }],
  ['connects now and then', { isFlaky: true }],
])('a peer that %s is not reported', (_, situation) => {
  expect(reportsOf(situation)).toEqual([])
})
