import type { Random } from '@holdfast/primitives'

/**
 * Picks the nodes that one client dials. The client library tries its addresses in turn. Mere chance could pass over the
 * only node that takes the session, until the locks are lost.
 */
export class DialOrder<Node> {
  readonly #random: Random
  readonly #tried = new Set<Node>()

  constructor(random: Random) {
    this.#random = random
  }

  /** Each of the nodes has its turn before one has its next. */
  next(nodes: readonly Node[]): Node {
    if (nodes.every((node) => this.#tried.has(node))) this.#tried.clear()
    const node = this.#random.pick(nodes.filter((one) => !this.#tried.has(one)))
    this.#tried.add(node)
    return node
  }
}
