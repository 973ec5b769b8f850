import { createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { now } from '../history/event.ts'
import type { HistoryWriter } from '../history/history-writer.ts'

/** A call of a client to the store. Each call is one line, and its answer is one line. */
export type StoreCall =
  | {
      readonly kind: 'read'
      readonly client: string
      readonly name: string
      readonly token: string
    }
  | {
      readonly kind: 'write'
      readonly client: string
      readonly name: string
      readonly token: string
      readonly base: number
      readonly value: number
    }

export interface StoreAnswer {
  readonly value: number
  /** False when the store has already seen a higher token. */
  readonly isAccepted: boolean
}

/**
 * The external resource that the locks protect. For each name it keeps a counter and the highest fencing
 * token seen. It rejects any call with a lower token, even a read, so a reader gets the value that the next
 * writer finds.
 */
export interface Store {
  /** Returns when the store last accepted a write of the client; 0 for never. */
  lastWriteOf(client: string): number
}

interface Cell {
  value: number
  newest: bigint
}

export async function openStore(path: string, writeEvent: HistoryWriter): Promise<Store> {
  const cells = new Map<string, Cell>()
  const lastWrites = new Map<string, number>()
  const answer = (call: StoreCall): StoreAnswer => {
    const cell = cells.getOrInsertComputed(call.name, () => ({ value: 0, newest: 0n }))
    const token = BigInt(call.token)
    const isAccepted = token >= cell.newest
    if (isAccepted) cell.newest = token
    if (call.kind === 'read') return { value: cell.value, isAccepted }
    const { kind: _, ...written } = call
    const at = now()
    writeEvent({ kind: 'written', at, ...written, isAccepted })
    if (isAccepted) {
      cell.value = call.value
      lastWrites.set(call.client, at)
    }
    return { value: cell.value, isAccepted }
  }
  const server = createServer((socket) => serve(socket, answer))
  await new Promise<void>((resolve) => server.listen(path, resolve))
  return { lastWriteOf: (client) => lastWrites.get(client) ?? 0 }
}

function serve(socket: Socket, answer: (call: StoreCall) => StoreAnswer): void {
  const lines = createInterface({ input: socket })
  lines.on('line', (line) => {
    socket.write(`${JSON.stringify(answer(JSON.parse(line) as StoreCall))}\n`)
  })
  // A killed client resets its connection. The line reader emits that error too.
  for (const end of [socket, lines]) end.on('error', () => undefined)
}
