/** The cost of the transport alone: round trips of messages as large as those of a lock and its unlock. */
import { randomBytes } from 'node:crypto'
import { createCallWriter, createEventWriter } from '@holdfast/session/wire'
import { decode, encode } from '@msgpack/msgpack'
import { WebSocket } from 'ws'
import type { Use } from '../measure/lanes.ts'
import { MessageBatch, messagesOf } from './message-batch.ts'

/** Two sequential round trips to `echo.ts`. */
export const openEcho = (address: string): Promise<Use> => open(address, 'raw')

/** Both sides encode and decode objects, as programs without a custom wire format do. */
export const openPackedEcho = (address: string): Promise<Use> => open(address, 'packed')

async function open(address: string, form: 'raw' | 'packed'): Promise<Use> {
  const socket = new WebSocket(address, { perMessageDeflate: false })
  await new Promise((resolve) => socket.once('open', resolve))
  const batch = new MessageBatch((frame) => socket.send(frame))
  const waiting: (() => void)[] = []
  let answered = 0
  socket.on('message', (frame: Buffer) => {
    for (const message of messagesOf(frame)) {
      if (form === 'packed') decode(message)
      waiting[answered]?.()
      answered += 1
    }
    if (answered < waiting.length) return
    waiting.length = 0
    answered = 0
  })
  const raw = messageLengths().map((length) => randomBytes(length))
  const make =
    form === 'raw' ? raw.map((bytes) => () => bytes) : CALLS.map((call) => () => encode(call))
  return async () => {
    for (const message of make) {
      await new Promise<void>((resolve) => {
        waiting.push(resolve)
        batch.add(message())
      })
    }
  }
}

const CALLS = [
  { kind: 'request', call: 1_000_000, lock: 1_000_001, name: 'lane/100', mode: 'EX' },
  { kind: 'unlock', call: 1_000_002, lock: 1_000_001 },
]

/** For a lock and for its unlock: the longer of the call and its answer. */
function messageLengths(): readonly number[] {
  const calls = createCallWriter({ frameBytesMax: 65_536 })
  const events = createEventWriter({ frameBytesMax: 65_536 })
  const call = 1_000_000
  const lock = 1_000_001
  const resource = { space: 'bench', name: 'lane/100' }
  const request = { kind: 'request', call, lock, resource, mode: 'EX' } as const
  const flags = { noQueue: false, useValue: false, notify: true }
  const done = { kind: 'completion', call, lock } as const
  const longest = (frames: readonly Uint8Array[]): number =>
    Math.max(...frames.map(({ length }) => length))
  return [
    longest([
      ...calls.encode([{ ...request, ...flags }]),
      ...events.encode([{ ...done, outcome: 'granted', mode: 'EX', token: 1n << 41n }]),
    ]),
    longest([
      ...calls.encode([{ kind: 'unlock', call, lock }]),
      ...events.encode([{ ...done, outcome: 'unlocked' }]),
    ]),
  ]
}
