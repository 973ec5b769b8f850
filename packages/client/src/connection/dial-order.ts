/** The order in which a program tries its addresses. */
import { isSameEndpoint } from './member-addresses.ts'

/** A session that dials for a failover. */
export interface Seeker {
  /** The `address` of its present port, which is tried late. */
  readonly address: string | undefined
}

export class DialOrder {
  readonly #given: readonly string[]
  #inTurn: readonly string[]
  /** The given addresses, and the discovered ones that have answered. */
  #proven: readonly string[]

  constructor(given: readonly string[]) {
    this.#given = given
    this.#inTurn = given
    this.#proven = given
  }

  /**
   * `from` is the address of a session that seeks another node. It comes late, but may be a load balancer's. Behind one,
   * all discovered addresses may be silent, so at most one unproven address delays it.
   */
  next(discovered: readonly string[], from?: string): readonly string[] {
    const all = [
      ...discovered.filter((one) => !this.#inTurn.includes(one)),
      ...this.#inTurn.filter((one) => this.#given.includes(one) || discovered.includes(one)),
    ]
    const own = all.filter((one) => isSameAddress(one, from))
    const others = all.filter((one) => !own.includes(one))
    const late = others.filter((one) => !this.#proven.includes(one)).slice(1)
    return [...others.filter((one) => !late.includes(one)), ...own, ...late]
  }

  /** The next dial starts behind the address that has answered. */
  onAnswer(tried: readonly string[], at: number): void {
    this.#inTurn = [...tried.slice(at + 1), ...tried.slice(0, at + 1)]
    this.#proven = tried.filter((one, index) => index === at || this.#proven.includes(one))
  }
}

function isSameAddress(address: string, other: string | undefined): boolean {
  if (other === undefined) return false
  const [url, otherUrl] = [URL.parse(address), URL.parse(other)]
  return url !== null && otherUrl !== null && isSameEndpoint(url, otherUrl)
}
