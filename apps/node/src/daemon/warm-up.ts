/**
 * Warms up the JIT, because cold code makes a new node's first locks several times slower. The daemon briefly
 * runs a throwaway node with one client that locks and unlocks.
 *
 * That node is a separate cluster on loopback. Its cluster name and tokens are random, so no other process
 * can use it, and its events are ignored. The real node serves from the start, sharing the event loop.
 */
import { randomBytes } from 'node:crypto'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { createCallWriter, createEventReader } from '@holdfast/session/wire'
import type { Channel } from '@holdfast/transport'
import { webSocketTransport } from '@holdfast/transport-ws'
import { randomToken } from '../host/client-token.ts'
import { createNode } from '../run/lazy-node.ts'

const PAIRS = 1_000
const FRAME = { frameBytesMax: 65_536 }

/** A call without its number. */
type Numberless<Call = SessionCall> = Call extends unknown ? Omit<Call, 'call'> : never

/** Resolves with the number of locks that the node granted and freed. */
export async function warmUp(pairs: number = PAIRS): Promise<number> {
  const cluster = `rehearsal-${randomBytes(8).toString('hex')}`
  const tokens = { client: randomToken(), peer: randomToken() }
  const node = await createNode({
    name: 'rehearsal',
    cluster,
    quickStart: true,
    clientToken: tokens.client,
    transport: (identity) =>
      webSocketTransport({ identity, tokens, listen: { host: '127.0.0.1', port: 0 } }),
  })
  const incarnation = randomBytes(8).toString('hex')
  const identity = { cluster, node: 'client', incarnation, role: 'client' } as const
  const client = webSocketTransport({ identity, tokens })
  try {
    return await cycleLocks(await client.dial({ address: node.address }), pairs)
  } finally {
    await client.close()
    await node.close()
  }
}

/** Locks and unlocks names sequentially. Each response triggers the next call. */
function cycleLocks(channel: Channel, pairs: number): Promise<number> {
  const writer = createCallWriter(FRAME)
  const reader = createEventReader(FRAME)
  let calls = 0
  let played = 0
  const send = (call: Numberless): void => {
    calls += 1
    for (const frame of writer.encode([{ ...call, call: calls }])) channel.send(frame)
  }
  const request = (): void => {
    const resource = { space: 'rehearsal', name: `name/${played}` }
    const flags = { noQueue: false, useValue: false, notify: true, alone: true }
    send({ kind: 'request', lock: played + 1, resource, mode: 'EX', ...flags })
  }
  return new Promise((resolve) => {
    const onEvent = (event: SessionEvent): void => {
      if (event.kind === 'opened') request()
      if (event.kind !== 'completion') return
      if (event.outcome === 'granted') {
        send({ kind: 'unlock', lock: event.lock })
        return
      }
      played += 1
      if (played < pairs) request()
      else resolve(played)
    }
    channel.receive({
      onFrame(frame) {
        const read = reader.decode(frame)
        if (read.ok) for (const event of read.items) onEvent(event)
      },
      onClose: () => resolve(played),
    })
  })
}
