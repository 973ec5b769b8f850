import type { ResourceKey } from '../model/resource-key.ts'
import type { Transfer } from '../protocol/transfer.ts'
import type { ViewChange } from './rule.ts'

/** The step `install`, while it visits the trees of holder and master. */
export interface Installation {
  readonly change: ViewChange
  /** The records so far. */
  readonly transfers: Transfer[]
  /** The untouched trees that were visited before their turn. The step skips them. */
  readonly ahead: Set<ResourceKey>
}
