/** Reads the voters' logs for a primary without a copy, until it is sure to have the newest (X3, X4). */
import type { View } from '@holdfast/membership'
import {
  type AttachedItem,
  type FormerVoters,
  isQuorum,
  type ViewVoter,
} from '@holdfast/membership/internal'
import type { Instant, NodeName } from '@holdfast/primitives'
import { type Batch, compareLogs, type LogId, type Page, type Read, replay } from './log.ts'

interface Copy {
  readonly voter: ViewVoter
  readonly batches: Batch[]
  /** Present once all batches are here. */
  log?: LogId
  resendAt: Instant
}

export class Reader {
  readonly view: View
  readonly #copies = new Map<string, Copy>()

  constructor(view: View, now: Instant) {
    this.view = view
    const electorates = [...(view.formerVoters ?? []).toReversed(), view]
    for (const voter of electorates.flatMap(({ voters }) => voters))
      this.#copies.set(voter.storageId, { voter, batches: [], resendAt: now })
  }

  onPage({ cluster, epoch, disk, log, length, from, batches }: Page, now: Instant): void {
    const copy = this.#copies.get(disk)
    if (cluster !== this.view.clusterId || epoch !== this.view.epoch) return
    if (copy === undefined || copy.log !== undefined || from !== copy.batches.length) return
    copy.batches.push(...batches)
    copy.resendAt = now
    if (copy.batches.length === length) copy.log = log
  }

  /** The voters without whose answer a committed change may be missing. `undefined` if there is none. */
  awaited(): readonly NodeName[] | undefined {
    const lacking = this.#electorates().find(
      (one) => !isQuorum(one, namesOf(one.voters.filter((voter) => this.#hasAnswered(voter)))),
    )
    return lacking && namesOf(lacking.voters.filter((voter) => !this.#hasAnswered(voter)))
  }

  /** What the logs have. `undefined` if there is none. */
  items(): readonly AttachedItem[] | undefined {
    const own = this.#newestOf(this.view.clusterId)
    if (own !== undefined) return replay(own.batches)
    // The lost disks of a replaced cluster may have had later changes (V7).
    const replaced = this.view.replaces.map((id) => this.#newestOf(id)).find(Boolean)
    return replaced && replay(replaced.batches).filter(({ mayReappear }) => mayReappear)
  }

  /** Former voters count until a log of a later view shows that their last change was passed on. */
  #electorates(): readonly FormerVoters[] {
    const { clusterId, formerVoters = [] } = this.view
    const newest = this.#newestOf(clusterId)?.log?.epoch ?? 0
    return [this.view, ...formerVoters.filter(({ epoch }) => epoch >= newest)]
  }

  #hasAnswered({ storageId }: ViewVoter): boolean {
    return this.#copies.get(storageId)?.log !== undefined
  }

  #newestOf(cluster: string): Copy | undefined {
    const copies = [...this.#copies.values()].filter(
      (one): one is Required<Copy> => one.log?.cluster === cluster && one.batches.length > 0,
    )
    return copies.sort(
      (a, b) => compareLogs(b.log, a.log) || b.batches.length - a.batches.length,
    )[0]
  }

  /** Former voters may be gone, so they are asked only if need be. */
  #unanswered(): readonly Copy[] {
    const asked = isQuorum(this.view, namesOf(this.view.voters.filter((v) => this.#hasAnswered(v))))
      ? this.#electorates()
      : [this.view]
    const disks = new Set(asked.flatMap(({ voters }) => voters.map(({ storageId }) => storageId)))
    return [...this.#copies.values()].filter(({ voter, log }) => !log && disks.has(voter.storageId))
  }

  flush(send: (to: ViewVoter, request: Omit<Read, 'replyTo'>) => void, now: Instant): void {
    const { clusterId: cluster, epoch, timing } = this.view
    for (const copy of this.#unanswered()) {
      if (now < copy.resendAt) continue
      copy.resendAt = now + timing.heartbeatMs
      const { voter, batches } = copy
      send(voter, { kind: 'log-read', cluster, epoch, disk: voter.storageId, from: batches.length })
    }
  }

  deadline(): Instant | undefined {
    const times = this.#unanswered().map(({ resendAt }) => resendAt)
    return times.length > 0 ? Math.min(...times) : undefined
  }
}

function namesOf(voters: readonly ViewVoter[]): readonly NodeName[] {
  return voters.map(({ node }) => node)
}
