/**
 * Spreads the results of each node's self-check, so that every node can report them. They travel as datagrams, because
 * a witness has no link. A node repeats them after each check while something is wrong, and they expire otherwise.
 */
import type { Membership } from '@holdfast/membership'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import { hasShape, isListOf, isOpenUnion, isText } from '@holdfast/primitives/internal'
import type { Impairment } from '@holdfast/session/internal'
import type { NodeImpairment } from '../model/inputs.ts'
import type { Outbox } from '../peers/outbox.ts'

/** Outlasts two lost notices. */
const EXPIRY_MS: Millis = 7_000
/** How many impairments a report names. */
const REPORTED_MAX = 64

interface Notice {
  readonly kind: 'impairments'
  readonly impairments: readonly NodeImpairment[]
}

const isImpairment = hasShape<NodeImpairment>(
  { what: isText(64), why: isText(1_900), help: isText(1_900) },
  {},
)
const isNotice = isOpenUnion<Notice>({
  impairments: [{ impairments: isListOf(isImpairment, 16) }, {}],
})

export class Impairments {
  readonly #self: NodeName
  readonly #membership: Membership
  readonly #outbox: Outbox
  readonly #notices = new Map<NodeName, { notice: Notice; until: Instant }>()

  constructor(self: NodeName, membership: Membership, outbox: Outbox) {
    this.#self = self
    this.#membership = membership
    this.#outbox = outbox
  }

  onChecked(impairments: readonly NodeImpairment[], now: Instant): void {
    for (const [node, { until }] of this.#notices) if (until <= now) this.#notices.delete(node)
    if (impairments.length === 0 && !this.#notices.has(this.#self)) return
    const notice: Notice = { kind: 'impairments', impairments }
    this.#note(this.#self, notice, now)
    const { voters } = this.#membership.explainQuorum()
    const all = [...voters, ...(this.#membership.view?.members ?? [])]
    for (const [node, address] of new Map(all.map((one) => [one.node, one.address])))
      if (node !== this.#self) this.#outbox.datagram({ node, address }, notice)
  }

  /** Returns false for any other message. */
  receive(from: NodeName, message: unknown, now: Instant): boolean {
    if (!isNotice(message)) return false
    if (from !== this.#self) this.#note(from, message as Notice, now)
    return true
  }

  #note(node: NodeName, notice: Notice, now: Instant): void {
    if (notice.impairments.length === 0) this.#notices.delete(node)
    else this.#notices.set(node, { notice, until: now + EXPIRY_MS })
  }

  /** This node's own come first. */
  report(now: Instant): readonly Impairment[] {
    return [...this.#notices]
      .filter(([, { until }]) => now < until)
      .sort(([a], [b]) => Number(b === this.#self) - Number(a === this.#self))
      .flatMap(([node, { notice }]) =>
        notice.impairments.map(({ what, why, help }) => ({ node, what, why, help })),
      )
      .slice(0, REPORTED_MAX)
  }
}
