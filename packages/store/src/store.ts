/** The record of one cluster. */
export interface StoredRecord {
  /** The record's version: 1 to 64 letters and digits, new with each write. */
  readonly stamp: string
  /**
   * JSON in ASCII: about 1 KB, and 320 bytes for each member. A record with hand-over tickets and `runOnce`
   * markers has up to 256 KiB more, or three times that if their names are not ASCII. One from before 0.5.0 holds a secret, so never log it.
   */
  readonly text: string
  /**
   * The `id` of a `StoreTimeline`. With it, `swap` writes only if the store is on that timeline, which it checks in the
   * same atomic step, and else resolves with false. `read` need not return it.
   */
  readonly timeline?: string | undefined
}

/** A numbered text that belongs to a record, such as one hand-over ticket. */
export interface StoredRow {
  /** From 0 to 2,097,151. */
  readonly slot: number
  /** ASCII, usually about 200 bytes. An empty text frees the slot: a store may keep such a row, or delete it. */
  readonly text: string
}

/** What a store knows about failovers, copies and restores, each of which may lose acknowledged writes. */
export interface StoreTimeline {
  /**
   * Identifies one history of the store, in at most 128 characters. It changes whenever acknowledged writes
   * may have been lost, and is the same for every client, role and address. Absent on a standby, to which a
   * node then sends no writes. A store that cannot determine it returns a `warning` instead.
   */
  readonly id?: string | undefined
  /** A lower bound of the time since the last failover, 0 when unknown. Absent if the server never had one. */
  readonly failoverAgeMs?: number | undefined
  /** A message with a remedy, when the store may lose writes without a change of `id`. */
  readonly warning?: string | undefined
}

/**
 * A compare-and-swap store with one record per cluster name. Calls may overlap. When its signal aborts, a
 * call abandons its connection and rejects.
 */
export interface Store {
  /** A human-readable description, such as the URL. Never contains a password. */
  readonly description: string
  /**
   * The record's exact location, where `description` is ambiguous: for PostgreSQL, including schema and
   * table. `undefined` until `check` has found it. Never contains a password. A machine tells clusters of one
   * name apart by this and `description`.
   */
  place?(): string | undefined
  /** The host name or IP address of a server, from which a node learns its own address. Absent for this machine. */
  readonly host?: string | undefined
  /** The outage time of a node that sets no `outageMs`, in ms. Default 60,000. */
  readonly defaultOutageMs?: number | undefined
  /**
   * Creates what is missing, such as a table. Rejects with `StoreSetupError`, and changes nothing, when the
   * store is unsuitable. Many processes may call it concurrently.
   */
  check(cluster: string, signal: AbortSignal): Promise<void>
  /**
   * A node calls it after `check` and before it joins, with the `incarnation` that the record lists for it as a member.
   * A store can learn from this which of its users run nodes.
   */
  noteStart?(incarnation: string, signal: AbortSignal): Promise<void>
  /** The record, possibly stale. `undefined` when there is none. */
  read(cluster: string, signal: AbortSignal): Promise<StoredRecord | undefined>
  /**
   * The current timeline, queried after each `read`. A store that never loses an acknowledged write needs
   * none.
   */
  timeline?(signal: AbortSignal): Promise<StoreTimeline>
  /**
   * Compare-and-swap: atomically writes `next` if the record has the stamp `expected`, or is absent for
   * `undefined`. Resolves with true only when no crash or failover can undo the write without a change of
   * timeline, and with false for another stamp or timeline. Rejects when the outcome is unknown.
   */
  swap(
    cluster: string,
    expected: string | undefined,
    next: StoredRecord,
    signal: AbortSignal,
  ): Promise<boolean>
  /**
   * The record, and its rows from the slot `from` up to but without `to`, in one snapshot that may be stale.
   * With this and `swapRows`, a store keeps all tickets and markers. Without them it keeps 256 KiB.
   */
  readRows?(
    name: string,
    slots: { readonly from: number; readonly to: number },
    signal: AbortSignal,
  ): Promise<{ readonly record: StoredRecord | undefined; readonly rows: readonly StoredRow[] }>
  /**
   * Like `swap`, and writes up to 100 rows with distinct slots in the same atomic step. Neither this call nor
   * `readRows` may hold up a `read` or `swap` of another name, on which leases depend.
   */
  swapRows?(
    name: string,
    expected: string | undefined,
    next: StoredRecord & { readonly rows: readonly StoredRow[] },
    signal: AbortSignal,
  ): Promise<boolean>
  /** A token bucket for the writes of tickets and markers, for a store that keeps old versions. Calls wait for it. */
  readonly writeLimit?: { readonly bytesPerSecond: number; readonly burstBytes: number } | undefined
  /** Closes idle connections. A later call opens a new one. */
  close(): Promise<void>
}

/** The store is misconfigured, so retrying does not help. The message says what is wrong, and what to do. */
export class StoreSetupError extends Error {
  override readonly name = 'StoreSetupError'
  readonly code = 'store-setup'

  /**
   * The name, code and message. The cause is reduced to the same fields, because a driver's error may contain
   * a password.
   */
  toJSON(): Record<string, unknown> {
    const summaryOf = ({
      name,
      code,
      message,
    }: NodeJS.ErrnoException): Record<string, unknown> => ({
      name,
      code: code === undefined ? undefined : String(code),
      message,
    })
    return { ...summaryOf(this), cause: this.cause ? summaryOf(this.cause as Error) : undefined }
  }

  /** True for a `StoreSetupError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is StoreSetupError {
    return (value as Partial<Error> | null | undefined)?.name === 'StoreSetupError'
  }
}

Object.defineProperty(StoreSetupError, Symbol.hasInstance, {
  value(this: unknown, value: unknown): boolean {
    const isOwn = Function.prototype[Symbol.hasInstance].call(this, value)
    return isOwn || (this === StoreSetupError && StoreSetupError.is(value))
  },
})

/**
 * Throws `StoreSetupError` for a URL whose password has a bare `/`, `?` or `#`. A parser would take a part of that
 * password for a host or a path, which messages then show. The same holds for a missing `?`.
 */
export function checkStoreUrl(url: string): void {
  if (/^[^?]*&\w*password=/i.test(url))
    throw new StoreSetupError('the URL of the store has & before its first parameter: write ?')
  if (!/^[^/]*\/\/[^/?#]*[/?#].*@/s.test(url)) return
  throw new StoreSetupError(
    'the URL of the store has an @ behind its host: in a user or password, write / ? # @ as %2F %3F %23 %40',
  )
}
