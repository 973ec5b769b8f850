/**
 * The addresses at which the nodes of a world can be dialled. A node may get a new address between two starts.
 * Then other nodes reach it only at the new address, or over a connection that the node itself has opened.
 */
import type { Incarnation, NodeName } from '@holdfast/primitives'

interface Process {
  readonly node: NodeName
  readonly incarnation: Incarnation
}

export class Addresses {
  readonly #moves = new Map<NodeName, number>()
  readonly #running = new Map<NodeName, Incarnation>()
  /**
   * For each node, the processes that opened a connection to it. The node can answer them over that connection.
   */
  readonly #opened = new Map<NodeName, Set<Incarnation>>()

  of(node: NodeName): string {
    return `sim://${node}/${this.#moves.get(node) ?? 0}`
  }

  /** True once the node was started. */
  isKnown(node: NodeName): boolean {
    return this.#running.has(node)
  }

  /** Gives the node a new address from its next start on. */
  move(node: NodeName): void {
    this.#moves.set(node, (this.#moves.get(node) ?? 0) + 1)
  }

  started({ node, incarnation }: Process): void {
    this.#running.set(node, incarnation)
    this.#opened.set(node, new Set())
  }

  heard(node: NodeName, from: Process): void {
    this.#opened.get(node)?.add(from.incarnation)
  }

  isReachable(from: NodeName, to: { readonly node: NodeName; readonly address: string }): boolean {
    if (to.address === this.of(to.node)) return true
    const incarnation = this.#running.get(to.node)
    return incarnation !== undefined && this.#opened.get(from)?.has(incarnation) === true
  }
}
