import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import type { PeerIdentity } from '@holdfast/transport'
import { admissionLimits, webSocketTransport } from '@holdfast/transport-ws'
import type { AdmissionLimits } from '@holdfast/transport-ws/internal'
import { afterEach, expect, it } from 'vitest'
import { identity, longHandshake, tokens } from './identity.ts'
import { rawSocket } from './raw-socket.ts'

const open: { close(): Promise<void> | void }[] = []
afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()))
})

const listen = async (admission: Partial<AdmissionLimits> = {}): Promise<string> => {
  const server = webSocketTransport({
    identity: identity('n1', 'peer'),
    tokens,
    listen: { host: '127.0.0.1', port: 0 },
    admission,
    limits: longHandshake,
  })
  open.push(server)
  server.onChannel((channel) =>
    channel.receive({ onFrame: () => undefined, onClose: () => undefined }),
  )
  return server.listen()
}

const dial = async (
  address: string,
  node: string,
  role: PeerIdentity['role'] = 'client',
): Promise<void> => {
  const client = webSocketTransport({
    identity: identity(node, role),
    tokens,
    limits: longHandshake,
  })
  open.push(client)
  await client.dial({ address })
}

/** Silent connections. When the listener cuts one, it is opened again at once. */
const crowd = async (address: string, size: number, from = '127.0.0.1'): Promise<void> => {
  const { hostname, port } = new URL(address)
  let isOver = false
  const sockets = new Set<ReturnType<typeof connect>>()
  open.push({
    close() {
      isOver = true
      for (const socket of sockets) socket.destroy()
    },
  })
  const stand = (): Promise<void> =>
    new Promise((resolve) => {
      const socket = connect({ port: Number(port), host: hostname, localAddress: from }, resolve)
      sockets.add(socket)
      socket.on('error', () => undefined)
      socket.on('close', () => {
        sockets.delete(socket)
        if (!isOver) void stand()
      })
    })
  await Promise.all(Array.from({ length: size }, stand))
}

it.each([
  ['with its usual limits', {}],
  ['when they fill it', { strangersMax: 64 }],
])(
  'silent connections that come again do not keep 48 clients of their address out of a node %s',
  async (_, limits) => {
    const address = await listen(limits)
    await crowd(address, 70)
    await Promise.all(Array.from({ length: 48 }, (_, at) => dial(address, `client-${at}`)))
  },
)

it('a crowd of one address takes no place from another one', async () => {
  const address = await listen({ strangersMax: 4 })
  const patient = await rawSocket(address)
  await crowd(address, 8, '127.0.0.2')
  const stayed = delay(100, 'stayed')
  expect(await Promise.race([patient.ended, stayed])).toBe('stayed')
  patient.socket.destroy()
})

it('a client too many is told to come later, and takes no place from a node', async () => {
  const address = await listen({ clientsMax: 1 })
  await dial(address, 'client-1')
  await expect(dial(address, 'client-2')).rejects.toMatchObject({
    code: 'unreachable',
    message: expect.stringContaining('503'),
  })
  await dial(address, 'n2', 'peer')
  await open.splice(1, 1)[0]?.close()
  await expect.poll(() => dial(address, 'client-3').then(() => 'in')).toBe('in')
})

it.each([
  [Number.POSITIVE_INFINITY, 1_024, 32_000],
  [1_048_576, 1_024, 32_000],
  [20_000, 1_024, 18_848],
  [4_096, 496, 3_472],
  [1_024, 112, 784],
  [64, 4, 28],
])('a process that may open %d files lets in %d strangers and %d clients', (files, ...places) => {
  const { strangersMax, clientsMax } = admissionLimits({}, files)
  expect([strangersMax, clientsMax]).toEqual(places)
})
