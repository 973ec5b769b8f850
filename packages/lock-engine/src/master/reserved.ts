import type { Instant, NodeId } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import { flag } from '../model/flags.ts'
import { reservedSession } from '../model/lock-id.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { type ReservedClaim, rangeOf, textOfRange } from '../protocol/reserved-claim.ts'
import { newCopy } from './new-copy.ts'
import type { MasterCopy, Resource } from './resource.ts'
import { noteSurvival } from './survival.ts'

/** The reservations of one persistent lock: see `backings.ts`. */
export interface Backing {
  /** See `lockName`. */
  readonly name: string
  reservations: readonly Reserved[]
  /** The lock, or the one that has adopted it. */
  lock: MasterCopy | undefined
  /** The reservation by which this node has replaced the lock, which was its orphan. */
  replacement: Reserved | undefined
}

/** A reservation, as the engine keeps it. Every member has all of them, so it is one small object. */
export class Reserved {
  readonly id: string
  readonly key: ResourceKey
  readonly text: string
  /** The placeholder's lock number at this node. */
  readonly lock: number
  /** In whole ms. */
  readonly since: Instant
  /** The placeholder. Stale once the tree has moved away. */
  copy: MasterCopy | undefined
  redeemer: MasterCopy | undefined
  backing: Backing | undefined

  /** `text` must be a valid claim. */
  constructor(fields: Pick<Reserved, 'id' | 'key' | 'text' | 'lock' | 'since'>) {
    this.id = fields.id
    this.key = fields.key
    this.text = fields.text
    this.lock = fields.lock
    this.since = fields.since
  }

  get claim(): ReservedClaim {
    return JSON.parse(this.text)
  }

  /** False for the claim of a lock that has been converted since. */
  isClaimOf({ granted, range }: MasterCopy): boolean {
    const { claim } = this
    return claim.mode === granted && claim.range === textOfRange(range)
  }

  /** Puts a new placeholder on the resource. */
  placeOn(resource: Resource, holder: NodeId): MasterCopy {
    const { lock, claim, since } = this
    const { owner, label, priority, backs } = claim
    const flags = (owner === undefined ? flag.alone : 0) | (backs ? flag.persistent : 0)
    const names = { lock, ask: 1, session: reservedSession, sessionLock: lock }
    const fields = defined<Parameters<typeof newCopy>[2]>({
      ...names,
      flags,
      owner,
      label,
      priority,
    })
    const copy = newCopy(resource, holder, fields, since)
    copy.queue = 'granted'
    copy.granted = claim.mode
    copy.range = rangeOf(claim)
    noteSurvival(copy, { orphan: true })
    resource.insert(copy)
    return copy
  }
}
