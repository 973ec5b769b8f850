/**
 * Clients that send more than their share. They run in a thread of their own, so that the CPU
 * time of the node's thread is the node's alone.
 */
import { randomBytes } from 'node:crypto'
import { parentPort, workerData } from 'node:worker_threads'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { createCallWriter, createEventReader } from '@holdfast/session/wire'
import type { Channel } from '@holdfast/transport'
import { webSocketTransport } from '@holdfast/transport-ws'

export interface Greed {
  readonly address: string
  readonly token: string
  readonly what: 'pairs' | 'telling holders' | 'queries' | 'not reading'
  readonly connections: number
  /** How many calls each connection makes. */
  readonly calls: number
  /** How many locks the first connection takes before that. */
  readonly locks: number
}

const { address, token, what, connections, calls, locks } = workerData as Greed
const frameBytesMax = 65_536
const terms = { noQueue: false, useValue: false, notify: false } as const

interface Session {
  readonly channel: Channel
  say(calls: readonly SessionCall[]): void
  /** Resolves after so many events that answer calls. */
  heard(count: number): Promise<void>
}

async function open(): Promise<Session> {
  const transport = webSocketTransport({
    identity: {
      cluster: 'holdfast',
      node: 'greedy',
      incarnation: randomBytes(8).toString('hex'),
      role: 'client',
    },
    tokens: { client: token },
    limits: { queuedBytesMax: 64 * 1_024 * 1_024 },
  })
  const channel = await transport.dial({ address })
  const writer = createCallWriter({ frameBytesMax })
  const reader = createEventReader({ frameBytesMax })
  let count = 0
  let wanted = Number.POSITIVE_INFINITY
  let onWanted: () => void = () => undefined
  const note = (event: SessionEvent): void => {
    if ('call' in event && event.kind !== 'pong') count += 1
  }
  channel.receive({
    onFrame(frame) {
      const read = reader.decode(frame)
      if (read.ok) for (const event of read.items) note(event)
      if (count >= wanted) onWanted()
    },
    onClose: () => onWanted(),
  })
  const say = (said: readonly SessionCall[]): void => {
    for (const frame of writer.encode(said)) channel.send(frame)
  }
  setInterval(() => say([{ kind: 'ping', call: 1_000_000_000, sent: 0 }]), 300)
  return {
    channel,
    say,
    heard(more) {
      wanted = count + more
      return new Promise((resolve) => {
        onWanted = resolve
      })
    },
  }
}

const numbers = (count: number): readonly number[] =>
  Array.from({ length: count }, (_, at) => at + 1)

const sessions = await Promise.all(numbers(connections).map(() => open()))

async function takeLocks({ say, heard }: Session, name: (lock: number) => string): Promise<void> {
  if (locks === 0) return
  const taken = heard(locks)
  const shared = { ...terms, mode: 'PR', notify: true } as const
  say(
    numbers(locks).map((lock) => {
      return {
        kind: 'request',
        call: lock,
        lock,
        resource: { space: 'g', name: name(lock) },
        ...shared,
      }
    }),
  )
  await taken
}

/** The calls that each connection makes at once. */
function callsOf(session: number): readonly SessionCall[] {
  const first = locks + 1
  switch (what) {
    case 'pairs':
      return numbers(calls / 2).flatMap((number): readonly SessionCall[] => {
        const lock = first + number
        const resource = { space: 'g', name: `${session}/${number}` }
        return [
          { kind: 'request', call: 2 * lock, lock, resource, mode: 'EX', ...terms },
          { kind: 'unlock', call: 2 * lock + 1, lock },
        ]
      })
    case 'telling holders':
      return numbers(calls).map((number) => {
        const lock = first + number
        const resource = { space: 'g', name: 'shared' }
        const how = { ...terms, noQueue: true, tellHolders: true }
        return { kind: 'request', call: lock, lock, resource, mode: 'EX', ...how }
      })
    case 'queries':
      return numbers(calls).map((number) => {
        const filter = { session: 'n1/999999' }
        return { kind: 'query', call: first + number, what: 'locks', scope: 'cluster', filter }
      })
    case 'not reading':
      return numbers(calls).map((number) => {
        return { kind: 'query', call: first + number, what: 'locks', scope: 'cluster' }
      })
  }
}

const [firstSession] = sessions
if (firstSession !== undefined) {
  await takeLocks(firstSession, (lock) => (what === 'telling holders' ? 'shared' : `held/${lock}`))
}
parentPort?.postMessage('ready')
await new Promise((resolve) => parentPort?.once('message', resolve))
const answered = sessions.map((session, index) => {
  if (what === 'not reading') session.channel.pause()
  const said = callsOf(index)
  const all = session.heard(said.length)
  session.say(said)
  return all
})
await Promise.all(answered)
parentPort?.postMessage('done')
