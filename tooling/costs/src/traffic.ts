/** Counts what a process has done on the wire. */
import type { Counts } from './verdict.ts'
import { inCopy } from './virtual/modules.ts'
import { type Connection, connections } from './virtual/network.ts'

type Wire = typeof import('@holdfast/session/wire')

/** The program's own work, and what opens a connection. Any other message but a ping is a poll, whatever its name. */
const NO_POLLS = new Set(['request', 'unlock', 'ticket', 'introduce', 'spare', 'link'])
const LENGTH_BYTES = 4

export async function trafficOf(process: string): Promise<Counts> {
  const wire: Wire = await import(inCopy('@holdfast/session/wire', 'observer'))
  const dialed = connections.filter((one) => one.process === process)
  const kinds = dialed.flatMap((one) => kindsOn(one, wire))
  return {
    dials: dialed.length,
    connections: dialed.filter(({ isOpen }) => isOpen).length,
    pings: kinds.filter((kind) => kind === 'ping').length,
    polls: kinds.filter((kind) => kind !== 'ping' && !NO_POLLS.has(kind)).length,
  }
}

function kindsOn({ written }: Connection, wire: Wire): readonly string[] {
  const reader = wire.createCallReader({ frameBytesMax: Number.MAX_SAFE_INTEGER })
  const kinds: string[] = []
  for (const frame of framesIn(Buffer.concat(written))) {
    const read = reader.decode(frame)
    if (read.ok) kinds.push(...read.items.map(({ kind }) => kind))
    // The frames before the first call belong to the handshake.
    else if (kinds.length > 0) throw new Error(`cannot read what a program sent: ${read.reason}`)
  }
  return kinds
}

function* framesIn(bytes: Buffer): Iterable<Buffer> {
  for (let at = 0; at < bytes.length;) {
    const start = at + LENGTH_BYTES
    at = start + bytes.readUInt32BE(at)
    yield bytes.subarray(start, at)
  }
}
