/**
 * The connections of a session's earlier routes. With `outliveMs` 0 a disconnect ends the extension of the
 * lease (T5), so such a connection stays open until `closed` (C3).
 */
import type { Instant } from '@holdfast/primitives'
import type { NodeConnection } from './node-connection.ts'

export class EarlierConnections {
  /** Each with the instant by which its node has ended the session there. */
  readonly #open = new Map<NodeConnection, Instant>()

  all(): Iterable<NodeConnection> {
    return this.#open.keys()
  }

  add(conn: NodeConnection, now: Instant): void {
    if (conn.params.outliveMs > 0) conn.hangUp({ close: false })
    else if (conn.end === undefined) this.#open.set(conn, now + 2 * (conn.opened?.leaseMs ?? 0))
  }

  onClosed(connection: number): void {
    for (const conn of this.#open.keys())
      if (conn.params.connection === connection && this.#open.delete(conn))
        conn.hangUp({ close: false })
  }

  /** Returns true for an earlier connection whose end can free no lock any more. */
  onDisconnected(conn: NodeConnection, now: Instant): boolean {
    const isOld = now >= (this.#open.get(conn) ?? Number.POSITIVE_INFINITY)
    this.#open.delete(conn)
    return isOld
  }
}
