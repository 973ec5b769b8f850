import type { MembershipFact } from '@holdfast/membership/internal'
import type { NodeName } from '@holdfast/primitives'

const NODES_MAX = 1_024
const REASON_LENGTH_MAX = 300

/** The result of the last attempt to reach each other node, for the status. */
export class DialResults {
  readonly #last = new Map<NodeName, string>()

  note(node: NodeName, reason: string): void {
    if (this.#last.size >= NODES_MAX && !this.#last.has(node)) this.#last.clear()
    this.#last.set(node, reason.slice(0, REASON_LENGTH_MAX))
  }

  onFact(fact: MembershipFact): void {
    if (fact.kind === 'refused') this.note(fact.by, `it does not let this node in: ${fact.reason}`)
    if (fact.kind === 'rejected') this.note(fact.from, `this node ignores it: ${fact.reason}`)
  }

  forget(node: NodeName): void {
    this.#last.delete(node)
  }

  of(node: NodeName): string | undefined {
    return this.#last.get(node)
  }
}
