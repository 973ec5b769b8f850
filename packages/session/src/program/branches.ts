/**
 * Sends a busy program's requests straight to each resource's directory node, which then becomes its master.
 * The program has a direct session (branch) at each such node. Operators see these as part of the primary session.
 *
 * The routing is only a hint, because any node forwards requests for another master. Each session has its own
 * lease and fails over independently. But all lose their locks together (C7 in `moves.md`). So a branch gets
 * requests only while it could fail over (C6). That of an embedded program always can, because its own node pins it.
 */
import { directoryNode, keyOf } from '@holdfast/lock-engine/internal'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { NodeStatus, ResourceName } from '../model/messages.ts'
import { isFit, type NodeSearch } from '../route/node-search.ts'
import { beforeChildCall } from './deadlock-party.ts'
import { Demand } from './demand.ts'
import type { Member, Report } from './member.ts'

/** After this many requests for a node's resources, the program opens a branch there. */
const MISSES_MIN = 8
const BRANCHES_MAX = 15
/** How often the member list is refreshed and unneeded branches are closed. */
const REFRESH_MS: Millis = 5_000
/** The least time between two branches at one node. */
const REOPEN_MS: Millis = 1_000

/** A member of the cluster, at which the program may open a branch. */
export interface BranchTarget {
  readonly node: NodeName
  readonly of: Branches
  status: NodeStatus
  misses: number
}

export class Branches {
  readonly primary: Member
  refreshAt: Instant | undefined
  readonly #dial: (target: BranchTarget) => void
  readonly #search: NodeSearch
  readonly #demand = new Demand()
  /** The primary session is at index 0. */
  #sessions: readonly Member[] = []
  #directory: NonNullable<Report['directory']> = []
  /** By the numeric id of the member. */
  #targets = new Map<number, BranchTarget>()
  /** The last contended resource, whose branch opens as soon as the directory is known. */
  #contended: ResourceName | undefined

  constructor(primary: Member, search: NodeSearch, dial: (target: BranchTarget) => void) {
    this.primary = primary
    this.#dial = dial
    this.#search = search
    this.#add(primary)
  }

  /** True while a branch has locks or calls. */
  get isInUse(): boolean {
    return this.#sessions.some((one) => one !== this.primary && !one.isIdle)
  }

  /** Counts a request, and returns the session for it. */
  sessionFor(resource: ResourceName, now: Instant): Member {
    const { primary } = this
    if (this.#demand.onRequest(resource.name, now) && this.refreshAt === undefined)
      this.#refresh(now)
    this.#contended = this.#demand.isContended ? resource : undefined
    const session = this.#directory.length === 0 ? primary : this.#seek(resource, now)
    if (session === undefined || session === primary) return primary
    if (primary.options.isEmbedded) return session
    const lease = { leftMs: primary.trustedUntil - now, now }
    const { hasSpare, conn } = session.failover.next
    const hasWayOut = hasSpare && !this.#search.avoids(conn?.opened?.node, now)
    const canFailOver = hasWayOut && isFit(session, { lease }) // C6
    return canFailOver ? session : primary
  }

  /** The session at the resource's directory node. If there is none, this may begin to open one. */
  #seek(resource: ResourceName, now: Instant): Member | undefined {
    const target = this.#targets.get(directoryNode(keyOf(resource), this.#directory))
    const session = target && this.#sessionAt(target.node)
    if (target === undefined || session !== undefined) return session
    target.misses += 1
    if (target.misses < MISSES_MIN && resource !== this.#contended) return undefined
    target.misses = 0
    const mayOpen = this.#sessions.length <= BRANCHES_MAX && !this.#search.avoids(target.node, now)
    if (mayOpen && this.#search.takeDial(target, now)) this.#dial(target)
    return undefined
  }

  #sessionAt(node: NodeName | undefined): Member | undefined {
    for (const one of this.#sessions) if (one.opened?.node === node && one.canGrant) return one
    return undefined
  }

  review(now: Instant): void {
    this.#endTogether()
    if (this.primary.ended || now < (this.refreshAt ?? Infinity)) return
    this.#refresh(now)
    // Its query may be the first input after a lease has expired.
    this.#endTogether()
  }

  #endTogether(): void {
    const { primary } = this
    for (const { ended: end, hasLostLocks } of this.#sessions) {
      const isLoss = end && end.reason !== 'asked' && (hasLostLocks || end.reason === 'revoked')
      if (isLoss) primary.stop(end) // C7
    }
    if (primary.ended !== undefined) {
      for (const one of this.#sessions) one.stop(primary.ended) // C7
      return
    }
    this.#sessions = this.#sessions.filter(({ ended }) => ended === undefined)
  }

  /** Asks a session that has just opened whether it can be a branch. */
  examine(target: BranchTarget, branch: Member, now: Instant): void {
    branch.askStatus(now, (report, at) => {
      if (!this.primary.options.isEmbedded) return this.onCandidate(target, at, branch, report)
      // Z1: the pin went ahead of this query, so its answer shows that the program's node has it.
      this.primary.askStatus(at, (own, then) =>
        this.onCandidate(target, then, branch, own && report),
      )
    })
  }

  /** `report` is the answer to a status query in that session. Both are absent when the dial has failed. */
  onCandidate(target: BranchTarget, now: Instant, branch?: Member, report?: Report): void {
    const { node, status } = target
    // A node offers no directory if it is short of capacity, or has a quota for this user.
    const isOffered = Boolean(report?.directory?.length) && isOneCluster(status, report?.status)
    this.#search.of(target).isDialing = false
    if (!isOffered || !branch || !isFit(branch, { at: node }) || this.primary.ended) {
      this.#search.onFailed(target, 'branch', now)
      branch?.stop({ reason: 'asked' })
      return
    }
    this.#search.restart(target)
    this.#search.of(target).notBefore = now + REOPEN_MS
    this.#add(branch)
    for (const { failover, ledger } of [this.primary, branch])
      failover.scheduler.share(failover.sender, ledger.calls.each())
    this.refreshAt ??= now
  }

  #add(session: Member): void {
    this.#sessions = [...this.#sessions, session]
    session.failover.sender.hooks = {
      flush: (root, onEnd) => session.flushes.add(root, onEnd),
      beforeChildCall: (open, now) => beforeChildCall(this.#sessions, session, open, now),
      onWaited: ({ name }, now) => this.#demand.onWaited(name, now),
    }
  }

  #refresh(now: Instant): void {
    const branches = this.#sessions.slice(1)
    const isWaiting = this.#sessions.some(({ ledger }) => ledger.calls.size > 0)
    const isBusy = this.#demand.isBusy(now) || (this.#demand.isContended && isWaiting)
    this.refreshAt = isBusy || branches.length > 0 ? now + REFRESH_MS : undefined
    for (const branch of branches) {
      const isWanted = isBusy && this.#sessionAt(branch.opened?.node) === branch
      if (!isWanted && branch.isIdle) branch.stop({ reason: 'asked' })
    }
    if (!isBusy) this.#directory = []
    else
      this.primary.askStatus(now, (report, at) => {
        if (report?.status) this.#learn(report, report.status, at)
      })
  }

  #learn(report: Report, status: NodeStatus, now: Instant): void {
    const known = this.#targets
    this.#directory = report.directory ?? []
    this.#targets = new Map()
    for (const { id, node } of status.members) {
      const old = known.get(id)
      const target = old?.node === node ? old : { node, of: this, misses: 0 }
      this.#targets.set(id, Object.assign(target, { status }))
    }
    if (this.#contended && this.#directory.length > 0) this.#seek(this.#contended, now)
  }
}

/** A later process at a member's address may belong to another cluster. That one does not count the first node as its member. */
function isOneCluster(own: NodeStatus | undefined, other: NodeStatus | undefined): boolean {
  const first = own?.members.find(({ node }) => node === own.node)
  return (other?.members ?? []).some(
    ({ node, address }) => node === first?.node && address === first.address,
  )
}
