/**
 * Tracks each member's release, so that operators can follow a rolling upgrade. A node announces its release
 * once to each new incarnation. The notice includes the digest of its access file, and is sent to all members
 * again when that changes.
 */
import type { View } from '@holdfast/membership'
import type { Epoch, Instant, NodeId, NodeName } from '@holdfast/primitives'
import type { AdminRequest, AdminRpc } from '../peers/admin-rpc.ts'

type ReleaseNotice = Extract<AdminRequest, { readonly kind: 'release' }>

export class Releases {
  readonly own: string | undefined
  readonly #self: NodeName
  readonly #rpc: AdminRpc
  readonly #notices = new Map<NodeId, ReleaseNotice>()
  /** The members that were admitted up to this view know the release of this node. */
  #informedUpTo: Epoch = 0
  #access: { readonly access?: string } = {}

  constructor(self: NodeName, own: string | undefined, rpc: AdminRpc) {
    this.#self = self
    this.own = own
    this.#rpc = rpc
  }

  /** Sends the notice to the members that have not been sent it yet. */
  notify({ members, epoch }: View, now: Instant): void {
    const { joined = 0 } = members.find(({ node }) => node === this.#self) ?? {}
    for (const member of members) {
      if (this.own === undefined || member.node === this.#self) continue
      if (member.joined <= this.#informedUpTo) continue
      const notice = { release: this.own, joined, ...this.#access }
      this.#rpc.notify(member.id, { kind: 'release', ...notice }, now)
    }
    this.#informedUpTo = epoch
  }

  setAccess(access: string, view: View | undefined, now: Instant): void {
    const hasLinks = view?.epoch === this.#informedUpTo
    this.#access = { access }
    this.#informedUpTo = 0
    if (hasLinks) this.notify(view, now)
  }

  /** The members whose announced access file differs from this node's, including having none. */
  withOtherAccess(view: View | undefined): readonly NodeName[] {
    return (view?.members ?? []).flatMap(({ node, id, joined }) => {
      const notice = this.#notices.get(id)
      return notice?.joined === joined && notice.access !== this.#access.access ? [node] : []
    })
  }

  note(from: NodeId, notice: ReleaseNotice): void {
    this.#notices.set(from, notice)
  }

  of({ node, id, joined }: { node: NodeName; id: NodeId; joined: Epoch }): string | undefined {
    if (node === this.#self) return this.own
    const notice = this.#notices.get(id)
    return notice?.joined === joined ? notice.release : undefined
  }
}
