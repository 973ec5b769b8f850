import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { networkInterfaces } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import nodeTls from 'node:tls'
import { describeTransport } from '@holdfast/transport/conformance'
import { webSocketTransport } from '@holdfast/transport-ws'
import type { TlsSettings } from '@holdfast/transport-ws/internal'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { identity, longHandshake, tokens } from './identity.ts'

const listen = { host: '127.0.0.1', port: 0 }
const pem = (name: string): string =>
  readFileSync(new URL(`certificates/${name}.pem`, import.meta.url), 'utf8')

// Certificates for these tests only, valid for a hundred years; the authority's key was thrown away.
const ca = pem('authority')
const tls: TlsSettings = { cert: pem('n1-cert'), key: pem('n1-key'), ca }
const strange = { cert: pem('stranger-cert'), key: pem('stranger-key'), ca } satisfies TlsSettings

describeTransport('the WebSocket transport over TLS', {
  capabilities: { ordered: true, reliable: true },
  createTransport: (identity, limits) =>
    webSocketTransport({ identity, tokens, tls, listen, limits: { ...longHandshake, ...limits } }),
})

describe('over TLS', () => {
  let server: ReturnType<typeof webSocketTransport>
  let address: string

  beforeEach(async () => {
    server = webSocketTransport({ identity: identity('n1'), tokens, tls, listen })
    address = await server.listen()
  })

  afterEach(() => server.close())

  it('the address says so', () => {
    expect(address).toMatch(/^wss:\/\/127\.0\.0\.1:\d+$/)
  })

  it('a named token lets a client in while the listener has it, and never a peer', async () => {
    const token = 'the-token-of-one-team'
    const named = new Map([[token, 'team']])
    const own = { ...tokens, namedClients: () => named }
    const listener = webSocketTransport({ identity: identity('n3'), tokens: own, tls, listen })
    const accepted = new Promise((resolve) => listener.onChannel(resolve))
    const target = { address: await listener.listen() }
    const [client, peer] = ['client', 'peer'].map((role) =>
      webSocketTransport({ identity: identity('x', role), tokens: { [role]: token }, tls }),
    )
    await client.dial(target)
    expect((await accepted).tokenName).toBe('team')
    await expect(peer.dial(target)).rejects.toThrow('missing or wrong')
    named.clear()
    await expect(client.dial(target)).rejects.toThrow('missing or wrong')
    await Promise.all([client, peer, listener].map((transport) => transport.close()))
  })

  it('new connections get a renewed certificate, and never a broken one', async () => {
    const peer = webSocketTransport({ identity: identity('n2'), tokens, tls })
    expect(() => server.renewTls({ ...tls, key: strange.key })).toThrow()
    expect(() => server.renewTls({ ...tls, ca: '' })).toThrow('empty')
    await peer.dial({ address })
    server.renewTls(strange)
    await expect(peer.dial({ address })).rejects.toThrow('certificate')
    await peer.close()
  })

  it('who has shaken hands is no stranger any more, and stays when the patience with strangers is over', async () => {
    const refused: string[] = []
    const handshakeMs = 250
    const brisk = webSocketTransport({
      identity: identity('n3'),
      tokens,
      tls,
      listen,
      limits: { handshakeMs },
      onRefusal: ({ reason }) => refused.push(reason),
    })
    brisk.onChannel((accepted) =>
      accepted.receive({ onFrame: () => undefined, onClose: () => undefined }),
    )
    const peer = webSocketTransport({ identity: identity('n2'), tokens, tls })
    const target = { address: await brisk.listen() }
    let channel = await peer.dial(target).catch(() => undefined)
    // A busy machine may need several attempts.
    while (!channel) channel = await peer.dial(target).catch(() => undefined)
    refused.length = 0
    const ended = new Promise((resolve) =>
      channel.receive({ onFrame: () => undefined, onClose: resolve }),
    )
    const stayed = delay(2 * handshakeMs, 'stayed')
    expect(await Promise.race([ended, stayed])).toBe('stayed')
    expect(refused).toEqual([])
    await Promise.all([peer.close(), brisk.close()])
  })

  it('the check of the listener is reported as no refusal, unlike a silent dialer', async () => {
    const refused: string[] = []
    const checked = webSocketTransport({
      identity: identity('n3'),
      tokens,
      tls,
      listen,
      limits: { handshakeMs: 1_000 },
      onRefusal: ({ reason }) => refused.push(reason),
    })
    const { port } = new URL(await checked.listen())
    await checked.checkListener()
    await once(connect(Number(port), listen.host), 'close')
    expect(refused).toEqual(['no handshake within 1000 ms'])
    await checked.close()
  })

  it('a peer with the token but with the certificate of a stranger is refused', async () => {
    const peer = webSocketTransport({ identity: identity('n2'), tokens, tls: strange })
    await expect(peer.dial({ address })).rejects.toMatchObject({
      code: 'refused',
      message: expect.stringMatching(/the certificate of the peer is refused \(\w+\)/),
    })
    await peer.close()
  })

  it('a peer whose certificate is for servers only hears what it lacks', async () => {
    const cert = pem('server-only-cert')
    const options = { tokens, listen, tls: { cert, key: strange.key, ca: cert } }
    const one = webSocketTransport({ identity: identity('n3'), ...options })
    const peer = webSocketTransport({ identity: identity('n2'), ...options })
    await expect(peer.dial({ address: await one.listen() })).rejects.toThrow('allow clientAuth')
    await Promise.all([one.close(), peer.close()])
  })

  it.each([
    ['another certificate', strange],
    ['none at all', { ca }],
  ])('a client needs no certificate of the authority: it may have %s', async (_, its) => {
    const client = webSocketTransport({
      identity: identity('client-1', 'client'),
      tokens,
      tls: its,
    })
    expect((await client.dial({ address })).remote.node).toBe('n1')
    await client.close()
  })

  it('what is no certificate is refused where it is used', async () => {
    const wrong = { ca: 5 } as never
    const node = webSocketTransport({ identity: identity('n2'), tokens, tls: wrong, listen })
    await expect(node.dial({ address })).rejects.toMatchObject({ code: 'refused' })
    const bare = webSocketTransport({ identity: identity('n2'), tokens, tls: { ca }, listen })
    await expect(bare.listen()).rejects.toThrow('tls needs a certificate and its key')
    await Promise.all([node.close(), bare.close()])
  })

  it('a server with the certificate of a stranger is not trusted', async () => {
    const impostor = webSocketTransport({
      identity: identity('n1'),
      tokens,
      tls: { cert: strange.cert, key: strange.key },
      listen,
    })
    const target = await impostor.listen()
    const peer = webSocketTransport({ identity: identity('n2'), tokens, tls })
    await expect(peer.dial({ address: target })).rejects.toMatchObject({ code: 'unreachable' })
    await Promise.all([impostor.close(), peer.close()])
  })

  it('who does not speak TLS is cut off', async () => {
    const plain = webSocketTransport({ identity: identity('n2'), tokens })
    const target = address.replace('wss:', 'ws:')
    await expect(plain.dial({ address: target })).rejects.toMatchObject({ name: 'TransportError' })
    await plain.close()
  })
})

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((one) => one?.address === '::1')

it.skipIf(!hasIpv6)('an IPv6 address matches where Node.js fails to (needs IPv6)', async () => {
  using _ = vi.spyOn(nodeTls, 'checkServerIdentity').mockReturnValue(new Error('no DNS name'))
  const dial = async (own: TlsSettings) => {
    const ends = { tokens, listen: { host: '::1', port: 0 }, tls: own }
    const server = webSocketTransport({ identity: identity('n1'), ...ends })
    const client = webSocketTransport({
      identity: identity('x', 'client'),
      tokens,
      tls: { ca: own.ca },
    })
    const dialed = client.dial({ address: await server.listen() })
    await dialed.finally(() => Promise.all([client.close(), server.close()]))
  }
  await dial({ cert: pem('ipv6-cert'), key: pem('n1-key'), ca: pem('ipv6-cert') })
  await expect(dial(tls)).rejects.toThrow('no DNS name')
})
