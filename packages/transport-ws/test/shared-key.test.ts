import { readFileSync } from 'node:fs'
import { webSocketTransport } from '@holdfast/transport-ws'
import { expect, onTestFinished, test } from 'vitest'
import { identity, longHandshake, tokens } from './identity.ts'

const KEY = 'k'.repeat(43)
const pem = (name: string): string =>
  readFileSync(new URL(`certificates/${name}.pem`, import.meta.url), 'utf8')

function peer(name: string, options: object) {
  const listen = { host: '127.0.0.1', port: 0 }
  const transport = webSocketTransport({
    identity: identity(name),
    tokens,
    listen,
    limits: longHandshake,
    ...options,
  })
  transport.onChannel(() => undefined)
  onTestFinished(() => transport.close())
  return transport
}

test('peers speak TLS while they have the same key, and nobody else gets in', async () => {
  let key = 'x'.repeat(43)
  const address = await peer('n1', { sharedKey: () => key }).listen()
  const dialer = peer('n2', { sharedKey: () => KEY })
  expect(address).toMatch(/^wss:/)
  await expect(dialer.dial({ address })).rejects.toThrow()
  key = KEY
  expect((await dialer.dial({ address })).remote.node).toBe('n1')
  await expect(peer('n3', {}).dial({ address })).rejects.toThrow()
  await expect(dialer.dial({ address: address.replace('wss', 'ws') })).rejects.toThrow()
})

test('a certificate does not stand in for the key, even a trusted one', async () => {
  const tls = await import('node:tls')
  const trusted = tls.getCACertificates()
  tls.setDefaultCACertificates([pem('authority')])
  onTestFinished(() => tls.setDefaultCACertificates(trusted))
  const address = await peer('n1', { tls: { cert: pem('n1-cert'), key: pem('n1-key') } }).listen()
  await expect(peer('n2', { sharedKey: () => KEY }).dial({ address })).rejects.toThrow(
    'and not the shared key',
  )
})
