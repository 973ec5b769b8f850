/** Reads the voters' logs for a primary without a copy, until it is sure to have the newest (X3, X4). */
import type { View } from '@holdfast/membership'
import {
  type AttachedItem,
  type FormerVoters,
  isQuorum,
  type ViewVoter,
} from '@holdfast/membership/internal'
import type { Instant, NodeName } from '@holdfast/primitives'
import {
  type Base,
  type Batch,
  compareLogs,
  type LogId,
  type Page,
  type Read,
  replay,
  type Steps,
  sizeOfBatches,
} from './log.ts'
import { Window } from './window.ts'

/** What one voter has. All voters with the same log share `batches`, so that it is read once. */
interface Found {
  readonly log: LogId
  readonly length: number
  readonly batches: Batch[]
}

interface Copy {
  readonly voter: ViewVoter
  readonly window: Window
  found?: Found
}

export class Reader {
  readonly view: View
  /** The size of all that has been read. */
  bytes = 0
  readonly #copies = new Map<string, Copy>()
  readonly #logs = new Map<string, Batch[]>()

  constructor(view: View, now: Instant) {
    this.view = view
    const electorates = [...(view.formerVoters ?? []).toReversed(), view]
    for (const voter of electorates.flatMap(({ voters }) => voters)) {
      const window = new Window(view.timing.heartbeatMs, now)
      this.#copies.set(voter.storageId, { voter, window })
    }
  }

  /** Since its first answer the voter is fenced, so its log does not change (X3). */
  onPage({ cluster, epoch, disk, log, length, from, ...page }: Page, now: Instant): void {
    const copy = this.#copies.get(disk)
    if (cluster !== this.view.clusterId || epoch !== this.view.epoch || copy === undefined) return
    const name = `${log.cluster} ${log.epoch} ${log.generation}`
    const batches = this.#logs.getOrInsert(name, [])
    const fresh = from <= batches.length ? page.batches.slice(batches.length - from) : []
    batches.push(...fresh)
    this.bytes += sizeOfBatches(fresh)
    copy.found = { log, length, batches }
    copy.window.onAnswer(page.hasMore !== true, now)
  }

  /** The voters whose logs are on their way, and the part that has come. */
  progress(): { readonly from: readonly NodeName[]; readonly part: number } {
    const open = this.#unanswered().filter(({ found }) => found !== undefined)
    const parts = open.map(({ found }) => (found ? found.batches.length / found.length : 0))
    return { from: namesOf(open.map(({ voter }) => voter)), part: Math.min(1, ...parts) }
  }

  /** The voters without whose answer a committed change may be missing. `undefined` if there is none. */
  awaited(): readonly NodeName[] | undefined {
    const hasAnswered = ({ storageId }: ViewVoter): boolean =>
      isComplete(this.#copies.get(storageId) as Copy)
    const lacking = this.#electorates().find(
      (one) => !isQuorum(one, namesOf(one.voters.filter(hasAnswered))),
    )
    return lacking && namesOf(lacking.voters.filter((voter) => !hasAnswered(voter)))
  }

  /** What the logs have. `undefined` if there is none. */
  *items(): Steps<readonly AttachedItem[] | undefined> {
    const own = this.#newestOf(this.view.clusterId)
    const found = own ?? this.view.replaces.map((id) => this.#newestOf(id)).find(Boolean)
    if (found === undefined) return undefined
    const items = [...(yield* replay(found.batches.slice(0, found.length))).values()]
    // The lost disks of a replaced cluster may have had later changes (V7).
    return own ? items : items.filter(({ mayReappear }) => mayReappear)
  }

  /** The newest log of this cluster. Its time goes on from its last batch, so the downtime does not count. */
  base(now: Instant): Base | undefined {
    const found = this.#newestOf(this.view.clusterId)
    const batches = found?.batches.slice(0, found.length) ?? []
    const startedAt = now - (batches.at(-1)?.atMs ?? 0)
    return found && { id: found.log, ancestors: [], batches, startedAt }
  }

  /** Former voters count until a log of a later view shows that their last change was passed on. */
  #electorates(): readonly FormerVoters[] {
    const { clusterId, formerVoters = [] } = this.view
    const newest = this.#newestOf(clusterId)?.log.epoch ?? 0
    return [this.view, ...formerVoters.filter(({ epoch }) => epoch >= newest)]
  }

  #newestOf(cluster: string): Found | undefined {
    return [...this.#copies.values()]
      .filter(isComplete)
      .flatMap(({ found }) => (found?.log.cluster === cluster && found.length > 0 ? found : []))
      .sort((a, b) => compareLogs(b.log, a.log) || b.length - a.length)[0]
  }

  /** Former voters may be gone, so they are asked only if need be. */
  #unanswered(): readonly Copy[] {
    const all = [...this.#copies.values()]
    const answered = new Set(all.filter(isComplete).map(({ voter }) => voter.storageId))
    const own = this.view.voters.filter(({ storageId }) => answered.has(storageId))
    const asked = isQuorum(this.view, namesOf(own)) ? this.#electorates() : [this.view]
    const disks = new Set(asked.flatMap(({ voters }) => voters.map(({ storageId }) => storageId)))
    return all.filter((copy) => !isComplete(copy) && disks.has(copy.voter.storageId))
  }

  flush(send: (to: ViewVoter, request: Omit<Read, 'replyTo'>) => void, now: Instant): void {
    const { clusterId: cluster, epoch } = this.view
    for (const { voter, window, found } of this.#unanswered()) {
      if (now < window.dueAt) continue
      const [from, pages] = [found?.batches.length ?? 0, window.open(now)]
      send(voter, { kind: 'log-read', cluster, epoch, disk: voter.storageId, from, pages })
    }
  }

  deadline(): Instant | undefined {
    const times = this.#unanswered().map(({ window }) => window.dueAt)
    return times.length > 0 ? Math.min(...times) : undefined
  }
}

function isComplete({ found }: Copy): boolean {
  return found !== undefined && found.batches.length >= found.length
}

function namesOf(voters: readonly ViewVoter[]): readonly NodeName[] {
  return voters.map(({ node }) => node)
}
