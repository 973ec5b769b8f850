import type { NodeId } from '@holdfast/primitives'
import type { ResourceKey } from '../model/resource-key.ts'
import type { ClusterView, Services } from '../services/services.ts'
import type { Freed, MasterCopy, Resource } from './resource.ts'

/** The services that master code uses, including its callbacks into other tables. */
export interface MasterServices extends Services, ClusterView {
  /** See `placeholders.ts`. */
  readonly placeholders: {
    readonly byId: { readonly size: number }
    settle(resource: Resource): boolean
    passOn(former: MasterCopy, adopter: MasterCopy): void
    orphansFor(request: MasterCopy): readonly unknown[]
  }
  /** To the deadlock search: a call was queued, or a lock may conflict with queued calls. */
  watch(copy: MasterCopy): void
  /** To the master table: a grant pass reached its work limit. `freed`: the released ranges. */
  passAgain(resource: Resource, freed: readonly Freed[]): void
  /** To `LongWork`: charges this many visited calls against the turn's budget. */
  countVisits(calls: number): void
  /** To the master table: a request was refused during a pass, so its copy is gone. */
  forgetCopy(copy: MasterCopy): void
  /** To the trees: a queued request is denied, and its holder does not know that yet. */
  awaitDenialAck(copy: MasterCopy): void
  /** To `remastering/`: a node used a tree that this node masters. */
  noteUse(root: ResourceKey, by: NodeId): void
  /** To `remastering/`: another node should master this tree, which has no locks. */
  isUsedOnlyElsewhere(root: ResourceKey): boolean
  /** To the proposals: the newest token of a tree has this counter. See `model/fencing-tokens.ts`. */
  onTokenIssued(counter: number): void
}
