/**
 * Keeps the ticket table in the Secret `SECRET.tickets`, because etcd stores all of the record's Secret again at each
 * keepalive. A node that may not use that Secret keeps the table *inline*, as a key of the record's Secret.
 *
 * That key, the *anchor*, decides for nodes of either kind: it is the table or its stub (`table-format.ts`). A moved
 * table counts only if it has reached the anchor's position, and a write is acknowledged only once the anchor has
 * reached the write's. So two writers in different places never both succeed, and a restored table is ignored.
 */
import { type Store, type StoredRecord, StoreSetupError } from '@holdfast/store'
import { ATTEMPTS_MAX, contentionError, unreadableTable } from './errors.ts'
import { dataOf, recordIn } from './records.ts'
import type { Secret } from './reply.ts'
import { SecretClient } from './secret-client.ts'
import { type Settings, ticketSecretOf } from './settings.ts'
import {
  hasReached,
  isTable,
  type Position,
  positionOf,
  stubOf,
  UNWRITTEN,
  unwrap,
  unwrittenAnchor,
  withFields,
  wrap,
} from './table-format.ts'

/** An idle leader reads the table every 2 s, so it finds a widened Role within a minute. */
const CALLS_BETWEEN_PROBES = 25

interface Call {
  readonly name: string
  readonly signal: AbortSignal
}

interface Snapshot {
  readonly main: Secret | undefined
  readonly anchor: StoredRecord | undefined
  readonly own: Secret | undefined | 'refused'
  /** What `own` has, if that counts. */
  readonly moved?: StoredRecord
}

export class TicketTable {
  readonly #settings: Settings
  readonly #main: SecretClient
  readonly #own: SecretClient
  readonly #afterKeepalives: () => Promise<unknown>
  #callsUntilProbe = 0

  constructor(settings: Settings, main: SecretClient, afterKeepalives: () => Promise<unknown>) {
    this.#settings = settings
    this.#main = main
    this.#own = new SecretClient({ ...settings, secret: ticketSecretOf(settings) })
    this.#afterKeepalives = afterKeepalives
  }

  /** Also moves an inline table, which may not be written again for days. */
  async read(name: string, signal: AbortSignal): Promise<StoredRecord | undefined> {
    const call = { name, signal }
    const seen = await this.#snapshot(call)
    const table = this.#tableIn(name, seen)
    if (table && seen.own !== 'refused' && !isStub(seen.anchor) && isTable(table))
      await this.#writeOwn(call, seen, table).catch(() => this.#pauseProbes())
    return table
  }

  async swap(...[name, expected, next, signal]: Parameters<Store['swap']>): Promise<boolean> {
    const call = { name, signal }
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      await this.#afterKeepalives()
      const seen = await this.#snapshot(call)
      if (next.timeline !== undefined && next.timeline !== seen.main?.metadata.uid) return false
      const stamp = this.#tableIn(name, seen)?.stamp
      // If a proxy repeats a write, that write conflicts with itself, and may still lack its stub.
      const isRepeated = attempt > 0 && stamp === next.stamp
      if (stamp !== expected && !isRepeated) return false
      if (await this.#write(call, seen, next)) return true
    }
    throw contentionError()
  }

  close(): void {
    this.#own.close()
  }

  async #snapshot({ name, signal }: Call): Promise<Snapshot> {
    let main = await this.#main.get(signal)
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      const anchor = recordIn(main, name)
      const own = await this.#getOwn(isStub(anchor), signal)
      if (own === 'refused') return { main, anchor, own }
      const moved = anchor && recordIn(own, name)
      if (moved && hasReached(positionOf(moved), positionOf(anchor)))
        return { main, anchor, own, moved }
      // It may belong to a later anchor, and must then be neither ignored nor overwritten.
      main = await this.#main.get(signal)
      if (recordIn(main, name)?.stamp === anchor?.stamp) return { main, anchor, own }
    }
    throw contentionError()
  }

  async #getOwn(hasTable: boolean, signal: AbortSignal): Promise<Snapshot['own']> {
    this.#callsUntilProbe -= 1
    if (!hasTable && this.#callsUntilProbe > 0) return 'refused'
    try {
      return await this.#own.get(signal)
    } catch (error) {
      if (hasTable && !(error instanceof StoreSetupError)) throw error
      this.#pauseProbes()
      return 'refused'
    }
  }

  /** A stub reads as a table that has lost its tickets, but still fences older writers. */
  #tableIn(name: string, { anchor, own, moved }: Snapshot): StoredRecord | undefined {
    if (moved) return unwrap(moved)
    if (anchor === undefined || anchor.text === UNWRITTEN) return undefined
    if (own !== 'refused' || !isStub(anchor)) return anchor
    return withFields(anchor, { unreadable: unreadableTable(name, this.#settings) })
  }

  /** Like the other writes, it returns false if it needs a new snapshot. */
  async #write(call: Call, seen: Snapshot, next: StoredRecord): Promise<boolean> {
    try {
      if (seen.own !== 'refused' && isTable(next)) return await this.#writeOwn(call, seen, next)
    } catch (error) {
      this.#pauseProbes()
      // A Role without `create`, a quota or an admission policy may refuse only now.
      if (!(error instanceof StoreSetupError)) throw error
    }
    return await this.#writeAnchor(call, seen.main, next)
  }

  async #writeOwn(call: Call, seen: Snapshot, table: StoredRecord): Promise<boolean> {
    const [{ name, signal }, { main, anchor, own, moved }] = [call, seen]
    if (typeof own !== 'object') await this.#own.getOrCreate(signal)
    if (!anchor) await this.#writeAnchor(call, main, unwrittenAnchor(table))
    if (typeof own !== 'object' || !anchor) return false
    const { generation, serial } = positionOf(moved ?? anchor)
    const position = { generation, serial: serial + 1 }
    if (!(await this.#own.patch(own, dataOf(name, wrap(table, position)), signal))) return false
    await this.#advanceAnchor(call, main?.metadata.uid, table, position)
    return true
  }

  async #advanceAnchor(
    call: Call,
    uid: string | undefined,
    table: StoredRecord,
    to: Position,
  ): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      await this.#afterKeepalives()
      const main = await this.#main.get(call.signal)
      const anchor = recordIn(main, call.name)
      const at = anchor && positionOf(anchor)
      if (main?.metadata.uid !== uid || at?.generation !== to.generation)
        throw new Error('the tickets have moved to another Secret during this write')
      if (hasReached(at, to) || (await this.#writeAnchor(call, main, stubOf(table, to)))) return
    }
    throw contentionError()
  }

  async #writeAnchor(
    { name, signal }: Call,
    main: Secret | undefined,
    anchor: StoredRecord,
  ): Promise<boolean> {
    if (main) return await this.#main.patch(main, dataOf(name, anchor), signal)
    await this.#main.getOrCreate(signal)
    return false
  }

  #pauseProbes(): void {
    this.#callsUntilProbe = CALLS_BETWEEN_PROBES
  }
}

function isStub(anchor: StoredRecord | undefined): boolean {
  return anchor !== undefined && positionOf(anchor).serial > 0
}
