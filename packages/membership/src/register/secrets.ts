/**
 * How many secrets a process remembers. A stale read may return the record of an earlier cluster id at any
 * time.
 */
const SECRETS_MAX = 8

/**
 * The secret of each cluster id. The bootstrapping node generates it, and the record carries it. A member
 * keeps its cluster's secret whatever it reads, because a restored record may have a retired one.
 */
export class Secrets {
  /** The secret of this member's cluster, or else that of the last record. */
  present: string
  /** Ordered from least to most recently used. */
  readonly #byCluster = new Map<string, string>()
  readonly #generate: () => string

  constructor(generate: () => string) {
    this.#generate = generate
    this.present = generate()
  }

  /**
   * The secret for a record of that cluster. Generates one for a new id, which happens only at bootstrap. That one
   * is not kept yet: each attempt has another id, so an outage would push out the secret of the running cluster.
   */
  of(clusterId: string): string {
    return this.#byCluster.get(clusterId) ?? this.#generate()
  }

  /** Call this when this process is a member of that cluster. */
  choose(clusterId: string): void {
    if (this.#byCluster.has(clusterId)) this.present = this.#keep(clusterId, this.of(clusterId))
  }

  /** Call this with each record that a non-member reads or has written. */
  adopt(clusterId: string, secret: unknown): void {
    if (typeof secret === 'string' && /^[\w-]{43}$/.test(secret))
      this.present = this.#keep(clusterId, secret)
  }

  #keep(clusterId: string, secret: string): string {
    this.#byCluster.delete(clusterId)
    this.#byCluster.set(clusterId, secret)
    const [oldest = ''] = this.#byCluster.keys()
    if (this.#byCluster.size > SECRETS_MAX) this.#byCluster.delete(oldest)
    return secret
  }
}
