/** A stale read may return the record of an earlier cluster id at any time. */
const CLUSTERS_MAX = 8

/**
 * The shared secret that 0.4.0 keeps in the record. It stays there while a member of 0.4.0 needs it, and this release
 * never generates one.
 *
 * Invariant: a secret that has left the record never counts again, although a stale read or a restore brings it back.
 */
export class Secrets {
  /** The cluster of this member, or else that of the last record. */
  clusterId = ''
  /** Ordered from least to most recently seen. */
  readonly #byCluster = new Map<string, string | undefined>()

  of(clusterId: string = this.clusterId): string | undefined {
    return this.#byCluster.get(clusterId)
  }

  /** Call this with each record that was read or written. */
  note(clusterId: string, secret: unknown): void {
    const isRetired = this.#byCluster.has(clusterId) && this.of(clusterId) === undefined
    const isUsable = !isRetired && typeof secret === 'string' && /^[\w-]{43}$/.test(secret)
    this.#byCluster.delete(clusterId)
    this.#byCluster.set(clusterId, isUsable ? secret : undefined)
    const [oldest = ''] = [...this.#byCluster.keys()].filter((id) => id !== this.clusterId)
    if (this.#byCluster.size > CLUSTERS_MAX) this.#byCluster.delete(oldest)
  }
}
