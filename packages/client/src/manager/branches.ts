/**
 * Sends a busy program's requests straight to each resource's directory node, which then becomes its master.
 * The program has a direct session (branch) at each such node. Operators see these as part of the primary
 * session, `first`.
 *
 * The routing is only a hint, because any node forwards requests for another master. Each session has its own
 * lease and fails over independently. But all lose their locks together, as the locks of one session do. So a
 * branch gets requests only while it could fail over (C6 in `moves.md`).
 */
import { directoryNode, keyOf } from '@holdfast/lock-engine/internal'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { NodeStatus, SessionEnd, SessionPort } from '@holdfast/session'
import type { AnswerTo } from '@holdfast/session/internal'
import { clearTimeout, setTimeout } from '@holdfast/transport/timers'
import type { CallOrder } from '../session/call-order.ts'
import type { Session } from '../session/session.ts'
import type { SharedDeadlockParty } from '../session/shared-deadlock-party.ts'

type Report = AnswerTo<{ readonly kind: 'query' }>

export interface BranchesContext {
  readonly first: Session
  readonly order: CallOrder
  readonly party: SharedDeadlockParty
  now(): Instant
  /** Rejects when that node is not directly reachable. */
  open(node: NodeName, status: NodeStatus): Promise<Session>
}

/**
 * A program is busy when it makes `requests` lock requests within `withinMs`. It keeps its branches for
 * `staysMs` after that.
 */
const BUSY = { requests: 64, withinMs: 10_000, staysMs: 30_000 }
/** After this many requests for a node's resources, the program opens a branch there. */
const MISSES_MIN = 8
const BRANCHES_MAX = 15
/** How often the member list is refreshed and unneeded branches are closed. */
const REFRESH_MS: Millis = 5_000
/** Backoff after a failed dial. */
const PAUSE_MS = { first: 1_000, most: 60_000 }
/** `outliveMs` caps each lease, and a failover needs as much as the fastest timing gives. */
const OUTLIVE_MS_MIN: Millis = 1_000

/** False when the failure of the node would cost the locks of that connection. */
export function outlivesNode({ outliveMs = 0, mayBreak = true }: SessionPort): boolean {
  return outliveMs === 0 ? !mayBreak : outliveMs >= OUTLIVE_MS_MIN
}

interface Target {
  readonly node: NodeName
  misses: number
  /** Infinity during a dial. */
  dialAt: Instant
  pauseMs: Millis
}

export class Branches {
  readonly #context: BranchesContext
  /** The primary session is at index 0. */
  #sessions: readonly Session[]
  #status: NodeStatus | undefined
  #directory: NonNullable<Report['directory']> = []
  /** The members, by numeric id. */
  #targets = new Map<number, Target>()
  #requests = 0
  #countedAt: Instant
  #busyAt: Instant = Number.NEGATIVE_INFINITY
  #timer: NodeJS.Timeout | undefined

  constructor(context: BranchesContext) {
    this.#context = context
    this.#sessions = [context.first]
    this.#countedAt = context.now()
    context.first.onEnd((end) => this.#endAll(end))
  }

  /** The branches that have locks or calls. */
  get inUse(): readonly Session[] {
    const { hasWaiting } = this.#context.order
    return this.#sessions.slice(1).filter(({ isIdle }) => hasWaiting || !isIdle)
  }

  /** Counts a request, and returns the session for it. */
  sessionFor(space: string, name: string): Session {
    const { first, order } = this.#context
    this.#requests += 1
    if (this.#requests === BUSY.requests) this.#onManyRequests()
    if (this.#directory.length === 0) return first
    const target = this.#targets.get(directoryNode(keyOf({ space, name }), this.#directory))
    if (target === undefined) return first
    const session = this.#sessionAt(target.node)
    if (session === undefined) this.#onMiss(target)
    else if (session === first || !this.#canFailOver(session)) return first
    return session !== undefined && order.isReady ? session : first
  }

  /** Resolves when every earlier call in that lockspace has been answered or queued. */
  settled(space: string): Promise<void> {
    return new Promise((resolve) => this.#context.order.afterAll(space, resolve))
  }

  #sessionAt(node: NodeName): Session | undefined {
    for (const one of this.#sessions) if (one.opened.node === node && one.canGrant) return one
    return undefined
  }

  /** The leases of two healthy nodes differ by a heartbeat and a ping at most, which is less than half. */
  #canFailOver({ hasSpare, trustedUntil }: Session): boolean {
    const now = this.#context.now()
    const neededMs = Math.max(0, this.#context.first.trustedUntil - now) / 2
    return hasSpare && trustedUntil - now > neededMs // C6
  }

  #onManyRequests(): void {
    const now = this.#context.now()
    const isBusy = now - this.#countedAt <= BUSY.withinMs
    this.#requests = 0
    this.#countedAt = now
    if (!isBusy) return
    this.#busyAt = now
    if (this.#timer === undefined) this.#refresh()
  }

  #refresh(): void {
    const { first, order, party, now } = this.#context
    const isBusy = now() - this.#busyAt <= BUSY.staysMs
    for (const branch of this.#sessions.slice(1)) {
      const isWanted = isBusy && this.#sessionAt(branch.opened.node) === branch
      if (!isWanted && branch.isIdle && !order.hasWaiting) branch.close()
    }
    const continues = isBusy || this.#sessions.length > 1
    this.#timer = continues ? setTimeout(() => this.#refresh(), REFRESH_MS).unref() : undefined
    if (!isBusy) this.#directory = []
    if (!isBusy && !party.isJoint) return
    void reportOf(first).then((report) => {
      if (report !== undefined && report.directory === undefined) party.endLongWaits()
      if (report !== undefined && isBusy) this.#learn(report)
    })
  }

  #learn(report: Report): void {
    const { status } = report
    const known = this.#targets
    const members = status?.members ?? []
    this.#status = status
    this.#directory = directoryIn(report)
    this.#targets = new Map(
      members.map(({ id, node }) => {
        const target = { node, misses: 0, dialAt: Number.NEGATIVE_INFINITY, pauseMs: 0 }
        return [id, known.get(id)?.node === node ? (known.get(id) ?? target) : target]
      }),
    )
  }

  #onMiss(target: Target): void {
    target.misses += 1
    if (target.misses < MISSES_MIN) return
    target.misses = 0
    const hasCapacity = this.#sessions.length <= BRANCHES_MAX
    if (hasCapacity && this.#context.now() >= target.dialAt) void this.#open(target)
  }

  async #open(target: Target): Promise<void> {
    const { first, order, now, open } = this.#context
    const status = this.#status
    target.dialAt = Number.POSITIVE_INFINITY
    const branch = status && (await open(target.node, status).catch(() => undefined))
    // A node offers no directory if it runs an earlier release, is short of capacity, or has a quota for this
    // user.
    const report = branch && (await reportOf(branch))
    const isOffered = directoryIn(report).length > 0 && isOneCluster(status, report?.status)
    const isFit = isOffered && branch?.canGrant === true && branch.opened.node === target.node
    target.pauseMs = isFit ? 0 : Math.min(PAUSE_MS.most, 2 * target.pauseMs || PAUSE_MS.first)
    target.dialAt = now() + Math.max(target.pauseMs, PAUSE_MS.first)
    if (!isFit || first.ended !== undefined) return branch?.close()
    order.start()
    this.#sessions = [...this.#sessions, branch]
    branch.onEnd((end) => this.#onEnd(branch, end))
    if (this.#timer === undefined) this.#refresh()
  }

  #onEnd(branch: Session, end: SessionEnd): void {
    this.#sessions = this.#sessions.filter((one) => one !== branch)
    if (end.reason === 'asked') return
    if (branch.hasLostLocks || end.reason === 'revoked') this.#context.first.endWith(end)
  }

  #endAll(end: SessionEnd): void {
    clearTimeout(this.#timer)
    for (const branch of this.#sessions.slice(1)) branch.endWith(end)
  }
}

/** Without reservations a ticket is lost with its node, and that must not be one which only routing has chosen. */
function directoryIn(report: Report | undefined): NonNullable<Report['directory']> {
  return report?.reserves === true ? (report.directory ?? []) : []
}

/** A later process at a member's address may belong to another cluster. That one does not count the first node as its member. */
function isOneCluster(own: NodeStatus | undefined, other: NodeStatus | undefined): boolean {
  const first = own?.members.find(({ node }) => node === own.node)
  return (other?.members ?? []).some(
    ({ node, address }) => node === first?.node && address === first.address,
  )
}

function reportOf(session: Session): Promise<Report | undefined> {
  return session.ask({ kind: 'query', what: 'status' }).catch(() => undefined)
}
