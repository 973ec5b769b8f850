/**
 * The release of each member, so that an operator sees how far an upgrade has come. A node sends its release once to each
 * process that is new to it.
 */
import type { View } from '@holdfast/membership'
import type { Epoch, Instant, NodeId, NodeName } from '@holdfast/primitives'
import type { Question, Questions } from './questions.ts'

type Told = Extract<Question, { readonly kind: 'release' }>

export class Releases {
  readonly own: string | undefined
  readonly #self: NodeName
  readonly #questions: Questions
  readonly #told = new Map<NodeId, Told>()
  /** The members that were admitted up to this view know the release of this node. */
  #knownUntil: Epoch = 0

  constructor(self: NodeName, own: string | undefined, questions: Questions) {
    this.#self = self
    this.own = own
    this.#questions = questions
  }

  /** Tells the members that are new to this node. */
  tell({ members, epoch }: View, now: Instant): void {
    const { joined = 0 } = members.find(({ node }) => node === this.#self) ?? {}
    for (const member of members) {
      if (this.own === undefined || member.node === this.#self) continue
      if (member.joined <= this.#knownUntil) continue
      this.#questions.tell(member.id, { kind: 'release', release: this.own, joined }, now)
    }
    this.#knownUntil = epoch
  }

  note(from: NodeId, told: Told): void {
    this.#told.set(from, told)
  }

  of({ node, id, joined }: { node: NodeName; id: NodeId; joined: Epoch }): string | undefined {
    if (node === this.#self) return this.own
    const told = this.#told.get(id)
    return told?.joined === joined ? told.release : undefined
  }
}
