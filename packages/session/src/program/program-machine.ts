import { earliestOf, type Instant } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import { Scheduler } from '../ledger/scheduler.ts'
import type { RoutedOptions } from '../machine/machine-interface.ts'
import type { SessionEnd } from '../model/end-reasons.ts'
import { secretOfBranch } from '../model/offer.ts'
import { NodeSearch } from '../route/node-search.ts'
import { Branches, type BranchTarget } from './branches.ts'
import { Member, type Owner } from './member.ts'
import { Primary, type PrimaryOutput } from './primary.ts'

/** An action for the driver. Each session has outputs of its own, too. */
export type ProgramOutput =
  | PrimaryOutput
  /** Open a port to that member. */
  | { readonly kind: 'dial'; readonly target: BranchTarget }
  /** The sessions or the deadline may have changed. */
  | { readonly kind: 'reviewed' }

interface ProgramOptions {
  /** With false the program ends with its first primary session. */
  readonly reconnect: boolean
  readonly hasBranches: (primary: Member) => boolean
  /** How many addresses the driver tries in turn. */
  readonly addresses: () => number
}

/**
 * All sessions of one program, with their one scheduler and their one search for nodes, as a pure state machine.
 *
 * The driver gives an input to the session that it is for. Then it performs the outputs of all sessions and of this
 * machine, and begins the calls that the scheduler admits.
 */
export class ProgramMachine implements Owner {
  readonly outputs: ProgramOutput[] = []
  readonly steps: Owner['steps'] = []
  readonly search: NodeSearch = new NodeSearch()
  readonly scheduler: Scheduler = new Scheduler(() => {
    // A session that fails over does not count, because it gets no new names meanwhile.
    for (const one of this.#sessions) if (one.failover.isCrowded && !one.isBetweenNodes) return true
    return false
  })
  readonly primary: Primary
  branches: Branches | undefined
  /** Why the program will get no further session. */
  ended: SessionEnd | undefined
  readonly #options: ProgramOptions
  readonly #numbers = { last: 0 }
  #sessions: readonly Member[] = []
  /** The sessions that wait for their first pong. A branch has a target. */
  readonly #candidates = new Map<Member, BranchTarget | undefined>()
  /** Former primary sessions that could not migrate. They keep their locks, and close after the last one. */
  readonly #retired = new WeakSet<Member>()
  #branchCount = 0
  #isReviewing = false

  constructor(options: ProgramOptions) {
    this.#options = options
    this.primary = new Primary(this.search, options.addresses, (output) =>
      this.outputs.push(output),
    )
  }

  /** The session for new locks; `undefined` during a failover. */
  get current(): Member | undefined {
    const { session } = this.primary
    return session?.isMoving === false ? session : undefined
  }

  /** Answers `dial`, and returns the session for that port. */
  onDialed(given: RoutedOptions, target: BranchTarget | undefined): Member {
    const isRelied = (): boolean => this.branches?.primary === session && this.branches.isInUse
    const { scheduler, search } = this
    const shared = { ...given, numbers: this.#numbers, scheduler, search, isRelied }
    const session: Member = new Member({ ...shared, ...this.#branchOptions(given, target) }, this)
    this.#sessions = [...this.#sessions, session]
    if (this.ended !== undefined) session.stop({ reason: 'asked' })
    else this.#candidates.set(session, target)
    return session
  }

  #branchOptions({ limits }: RoutedOptions, target?: BranchTarget): Partial<RoutedOptions> {
    if (target === undefined) return {}
    const { primary } = target.of
    this.#branchCount += 1
    const secret = secretOfBranch(primary.options.offer?.secret ?? '', this.#branchCount)
    const offer = { secret, lasts: true }
    if (!primary.options.isEmbedded) return { offer, keepsSpare: true }
    const pinnedUntil = (): Instant => primary.failover.conn.lease.until // Z1
    return { offer, pinnedUntil, limits: { ...limits, sessionTimeoutMs: 0 } }
  }

  onNotDialed(error: unknown, target: BranchTarget | undefined, now: Instant): void {
    if (target === undefined) this.primary.onNotDialed({ error }, now)
    else target.of.onCandidate(target, now)
  }

  /** Answers `chosen`. */
  onPrepared(session: Member): void {
    this.primary.onPrepared(session, this.#options.reconnect)
    if (this.primary.session !== session || !this.#options.hasBranches(session)) return
    this.#branchCount = 0
    this.branches = new Branches(session, this.search, (target) =>
      this.outputs.push({ kind: 'dial', target }),
    )
  }

  close(): void {
    this.#end({ reason: 'asked' })
    for (const session of this.#sessions.toReversed()) session.stop({ reason: 'asked' })
  }

  #end(end: SessionEnd): void {
    this.ended = end
    this.primary.isSearching = false
    this.outputs.push({ kind: 'failed', end })
  }

  deadline(): Instant | undefined {
    return earliestOf(this.primary.deadline(), this.branches?.refreshAt)
  }

  /** Takes each step that is due. Call this at the deadline, and after each input of this machine. */
  review(now: Instant): void {
    if (this.#isReviewing) return
    this.#isReviewing = true
    do {
      for (const { ended, flushes } of this.#sessions) if (ended) flushes.retry()
      this.#sessions = this.#sessions.filter(({ ended }) => ended === undefined)
      for (const step of this.steps.splice(0)) step(now)
      this.#reviewRoles(now)
      for (const { failover } of this.#sessions) this.scheduler.run(failover.sender, now)
      this.scheduler.runDue(now)
    } while (this.steps.length > 0 || this.#sessions.some(({ ended }) => ended))
    this.#isReviewing = false
    if (this.outputs.at(-1)?.kind !== 'reviewed') this.outputs.push({ kind: 'reviewed' })
  }

  #reviewRoles(now: Instant): void {
    const { primary, branches } = this
    const { reconnect } = this.#options
    branches?.review(now)
    if (branches?.primary.ended) {
      invariant(!branches.isInUse, 'C7: no branch outlives its primary session')
      this.branches = undefined
    }
    if (reconnect && this.current?.isLeaving && !this.current.ended) this.#retire(this.current)
    primary.review(now)
    this.#reviewCandidates(now)
    primary.elapse(now)
    if (primary.session !== undefined) {
      for (const one of this.#sessions)
        if (this.#retired.has(one) && one.isIdle) one.stop({ reason: 'asked' })
    } else if (!reconnect && !primary.isSearching && this.ended === undefined)
      this.#end(primary.newest?.ended ?? { reason: 'connection-lost' })
  }

  #reviewCandidates(now: Instant): void {
    for (const [session, target] of this.#candidates) {
      if (target?.of.primary.ended) session.stop({ reason: 'asked' })
      if (!session.opened && !session.ended) continue
      this.#candidates.delete(session)
      this.search.learn(session, now)
      if (target === undefined) this.primary.onCandidate(session, now)
      else target.of.examine(target, session, now)
    }
  }

  #retire(session: Member): void {
    this.primary.session = undefined
    // A program in the node's own process has no other node.
    if (session.options.isEmbedded) return
    this.#retired.add(session)
    this.primary.want()
  }
}
