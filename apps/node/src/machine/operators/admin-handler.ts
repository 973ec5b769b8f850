/**
 * Handles admin queries and commands, including the revocation of sessions and locks.
 *
 *     request        handled by
 *     status         this node; each member adds its counters on request
 *     locks          the lock engines; the sessions' nodes then supply the program names
 *     sessions       each member in turn, paginated
 *     revoke n1/3    that session's node, which also logs it
 */

import type { EngineOutput, LockEngine } from '@holdfast/lock-engine'
import { writeResource } from '@holdfast/lock-engine/internal/script'
import type { View } from '@holdfast/membership'
import type { Instant, NodeId, NodeName } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { RouteTable } from '@holdfast/recovery/internal'
import type { SessionEvent } from '@holdfast/session'
import {
  type LockName,
  type NodeStatus,
  refusalOf,
  type SessionReport,
  wordsOfProgram,
} from '@holdfast/session/internal'
import type { NodeInput, SessionNumber } from '../model/inputs.ts'
import {
  type AdminMessage,
  type AdminRequest,
  type AdminResponse,
  AdminRpc,
  SESSIONS_PER_MESSAGE,
  type SessionFacts,
  type SessionProgram,
} from '../peers/admin-rpc.ts'
import type { Outbox } from '../peers/outbox.ts'
import type { AdminCall, SessionQuery } from '../sessions/manager-context.ts'
import type { Revocation } from '../sessions/revocations.ts'
import type { SessionManager } from '../sessions/session-manager.ts'
import { Releases } from '../status/releases.ts'
import { lockReports } from '../status/reports.ts'
import type { AdminCommands } from './admin-commands.ts'
import { DepartedPrograms, inBatches } from './departed-programs.ts'
import { addLinks, linksHere } from './links.ts'
import { batchesOf, knownFieldsOf, waitBatchesOf, withPrograms } from './lock-programs.ts'
import { addCounts, countsOf } from './member-counts.ts'
import { NO_SUCH_SESSION, revokeAtMembers } from './revoke-target.ts'

type RequestWithResponse = Exclude<AdminRequest, { readonly kind: 'leaving' | 'release' }>
type Revoke = Extract<AdminCall, { readonly kind: 'revoke' }>
type AccessInput = Extract<
  NodeInput,
  {
    readonly kind:
      | 'session-quota'
      | 'session-revoked'
      | 'session-token'
      | 'locks-withheld'
      | 'access-read'
  }
>
type Report = Extract<SessionEvent, { readonly kind: 'report' }>

/** The node components that the handler depends on. */
export interface AdminHandlerContext {
  readonly self: NodeName
  readonly release: string | undefined
  readonly sessionManager: SessionManager
  readonly routes: RouteTable
  readonly outbox: Outbox
  readonly adminCommands: AdminCommands
  readonly engine: LockEngine
  /** Maximum locks in a report while this node has no lease. */
  readonly locksMax: number
  status(now: Instant): NodeStatus
  /** Empty if sessions should open no links. */
  linkTargets(): NonNullable<Report['linkTargets']>
  view(): View | undefined
  isActing(): boolean
  send(to: NodeId, message: AdminMessage, now: Instant): void
}

export class AdminHandler {
  readonly rpc: AdminRpc
  readonly releases: Releases
  readonly #context: AdminHandlerContext
  readonly #departedPrograms = new DepartedPrograms()

  constructor(context: AdminHandlerContext) {
    this.#context = context
    this.rpc = new AdminRpc({
      send: (to, message, now) => context.send(to, message, now),
      answer: (question, from, now) => {
        if (question.kind === 'leaving') this.#departedPrograms.note(from, question)
        else if (question.kind === 'release') this.releases.note(from, question)
        else return this.#answer(question, now)
        return {}
      },
    })
    this.releases = new Releases(context.self, context.release, this.rpc)
  }

  // --- asking ----------------------------------------------------------------------------------------

  /** Answers a query without queueing it for the lock engine. */
  query(session: SessionNumber, query: SessionQuery, now: Instant): void {
    const { call, what } = query
    if (what === 'sessions') this.#sessions(session, query, now)
    else if (what === 'status') this.#status(session, query, now)
    else {
      const { self, engine, locksMax } = this.#context
      const locks = lockReports({ self, engine, view: this.#context.view() }, locksMax, now)
      this.locks(session, { kind: 'report', call, locks, partial: true }, now)
    }
  }

  order(session: SessionNumber, order: AdminCall, now: Instant): void {
    if (order.kind === 'order') this.#context.adminCommands.pass(session, order, now)
    else this.#revoke(session, order, now)
  }

  /** Applies a change from the access file. */
  takeAccess(input: AccessInput, now: Instant): void {
    if (input.kind === 'session-quota') this.#context.engine.handle(input, now)
    else if (input.kind === 'session-revoked') this.#revokeHere({ ...input, kind: 'revoke' }, now)
    else if (input.kind === 'session-token') this.#noteToken(input)
    else if (input.kind === 'locks-withheld')
      this.#context.sessionManager.routeCalls.withhold(input.session, input.locks, input.detail)
    else this.releases.setAccess(input.digest, this.#context.view(), now)
  }

  #noteToken({
    session,
    tokenId,
    isRemoved,
  }: Extract<AccessInput, { kind: 'session-token' }>): void {
    const open = this.#context.sessionManager.get(session)
    if (open === undefined) return
    open.program = { ...open.program, tokenId }
    open.isTokenRemoved = isRemoved
  }

  #status(session: SessionNumber, { call, scope }: SessionQuery, now: Instant): void {
    const linkTargets = this.#context.linkTargets()
    const notify = (status: NodeStatus): void =>
      this.#notify(session, { kind: 'report', call, status, linkTargets })
    const ask: Parameters<typeof addCounts>[1] = (node, onCounts) =>
      this.#ask(node, { kind: 'counts' }, now, (answer) => onCounts(answer?.counts))
    if (scope === 'cluster') addCounts(this.#context.status(now), ask, notify)
    else notify(this.#context.status(now))
  }

  /** Answers with the sessions of one member, and with the cursor of the next page. */
  #sessions(session: SessionNumber, { call, after }: SessionQuery, now: Instant): void {
    const { self } = this.#context
    const cursor = parseCursor(after)
    const all = this.#members().toSorted((a, b) => a.id - b.id)
    // A node without a lease still reports its own sessions: operators need them most when the cluster is
    // stalled.
    const isAlone = all.length === 0
    const members = isAlone ? [{ id: cursor?.member ?? 0, node: self }] : all
    const [member, next] = members.filter(({ id }) => id >= (cursor?.member ?? 0))
    if (cursor === undefined) {
      this.#notify(
        session,
        refusalOf({ call }, '`after` is not the `next` of a report: begin again'),
      )
      return
    }
    if (member === undefined) {
      this.#notify(session, { kind: 'report', call, sessions: [], partial: true })
      return
    }
    // The sessions of a member that has gone may have failed over to one that is listed already.
    const hasGap = isAlone || (cursor.member !== 0 && cursor.member !== member.id)
    const lastListed = member.id === cursor.member ? cursor.session : 0
    const question = { kind: 'sessions', after: lastListed } as const
    this.#ask(member.node, question, now, (answer) => {
      const { sessions = [] } = answer ?? {}
      const last = sessions.length < SESSIONS_PER_MESSAGE ? undefined : sessions.at(-1)
      const nextCursor =
        last === undefined ? next && `${next.id}-0` : `${member.id}-${last.session}`
      const reports = sessions.map((facts) => reportOf(member.node, facts))
      this.#withLinks(reports, now, (whole, lacksLinks) =>
        this.#notify(session, {
          kind: 'report',
          call,
          sessions: whole,
          ...(nextCursor === undefined ? {} : { next: nextCursor }),
          ...(answer === undefined || hasGap || lacksLinks ? { partial: true } : {}),
        }),
      )
    })
  }

  #withLinks(
    reports: readonly SessionReport[],
    now: Instant,
    onEnd: Parameters<typeof addLinks>[3],
  ): void {
    const nodes = this.#members().map(({ node }) => node)
    const ask: Parameters<typeof addLinks>[2] = (node, ids, onAnswer) =>
      this.#ask(node, { kind: 'programs', sessions: [], ids }, now, (answer) =>
        onAnswer(answer && (answer.branches ?? [])),
      )
    addLinks(reports, nodes, ask, onEnd)
  }

  /** Sends a lock report to a session, after fetching the program names from the holders' nodes. */
  locks(session: SessionNumber, report: Report, now: Instant): void {
    const { locks = [] } = report
    const programs = new Map<string, Pick<LockName, 'program' | 'sessionId'>>()
    const taskHolds = new Map<string, readonly number[] | undefined>()
    const batches = [...batchesOf(locks), ...waitBatchesOf(locks)]
    let waitsFor = batches.length
    const end = (): void => {
      const named = locks.map((lock) => withPrograms(lock, programs, taskHolds))
      this.#notify(session, locks.length === 0 ? report : { ...report, locks: named })
    }
    if (waitsFor === 0) end()
    for (const { node, ...batch } of batches) {
      this.#ask(node, { kind: 'programs', ...batch }, now, (answer) => {
        batch.waits?.forEach((one, index) => {
          taskHolds.set(`${node}/${one.session}#${one.lock}`, answer?.taskHolds?.[index])
        })
        for (const one of answer?.programs ?? []) {
          const sessionId = one.id
          programs.set(`${node}/${one.session}`, {
            program: knownFieldsOf(one.program),
            ...(sessionId && { sessionId }),
          })
        }
        waitsFor -= 1
        if (waitsFor === 0) end()
      })
    }
  }

  #revoke(session: SessionNumber, { call, target, why }: Revoke, now: Instant): void {
    const detail = `by ${this.#nameOf(session)}${why === undefined ? '' : `: ${why}`}`
    revokeAtMembers(target, {
      detail,
      members: this.#members().map(({ node }) => node),
      ask: (node, question, onAnswer) => this.#ask(node, question, now, onAnswer),
      onEnd: (fault) =>
        this.#notify(
          session,
          fault === undefined ? { kind: 'revoked', call } : refusalOf({ call }, fault),
        ),
    })
  }

  /** The members that this node can query; empty while it has no lease. */
  #members(): readonly { readonly id: NodeId; readonly node: NodeName }[] {
    const { view, isActing } = this.#context
    return isActing() ? (view()?.members ?? []) : []
  }

  #ask(
    node: NodeName,
    question: RequestWithResponse,
    now: Instant,
    onAnswer: (answer: AdminResponse | undefined) => void,
  ): void {
    const to = this.#members().find((member) => member.node === node)?.id
    if (node === this.#context.self) onAnswer(this.#answer(question, now))
    else if (to === undefined) onAnswer(undefined)
    else this.rpc.ask(to, question, onAnswer, now)
  }

  #notify(session: SessionNumber, event: SessionEvent): void {
    if (this.#context.sessionManager.get(session) !== undefined)
      this.#context.outbox.notify(session, event)
  }

  #nameOf(session: SessionNumber): string {
    const program = this.#context.sessionManager.programOf(session)
    if (program === undefined) return 'somebody'
    return wordsOfProgram(program) + (program.user === undefined ? '' : ` as user ${program.user}`)
  }

  // --- orphans of nodes that leave -------------------------------------------------------------------

  /** Tells the other members which programs have locks here. Call this when the node begins to leave. */
  announcePrograms(now: Instant): void {
    const { self, engine } = this.#context
    const { programs = [] } = this.#answer(
      { kind: 'programs', sessions: engine.sessionsWithLocks() },
      now,
    )
    for (const { id } of this.#members().filter(({ node }) => node !== self)) {
      for (const question of inBatches(programs)) this.rpc.notify(id, question, now)
    }
  }

  onOrphansTaken({
    session,
    from,
    former,
  }: Extract<EngineOutput, { kind: 'orphans-taken' }>): void {
    const program = this.#departedPrograms.get(from, former)
    if (program !== undefined) this.#context.sessionManager.remember(session, program)
  }

  // --- answering -------------------------------------------------------------------------------------

  #answer(question: RequestWithResponse, now: Instant): AdminResponse {
    const { sessionManager, routes, engine } = this.#context
    switch (question.kind) {
      case 'programs':
        return {
          ...(question.ids && { branches: linksHere(question.ids, routes, engine) }),
          ...(question.waits && {
            taskHolds: question.waits.map((one) => engine.taskHoldsOf(one.session, one.lock) ?? []),
          }),
          programs: question.sessions.flatMap((session) => {
            const program = sessionManager.programOf(session)
            return program === undefined
              ? []
              : [defined<SessionProgram>({ session, program, id: sessionManager.idOf(session) })]
          }),
        }
      case 'sessions':
        return { sessions: this.#page(question.after, now) }
      case 'counts':
        return { counts: { ...countsOf(engine.times), orphans: engine.countOrphans() } }
      default:
        return this.#revokeHere(question, now)
    }
  }

  #page(after: SessionNumber, now: Instant): readonly SessionFacts[] {
    const page: SessionFacts[] = []
    for (const open of this.#context.sessionManager.openSessions()) {
      const { id, session, program, openedAt, heardAt, isTokenRemoved } = open
      if (session <= after || !this.#context.sessionManager.isListed(open)) continue
      const times = {
        forMs: Math.floor(now - openedAt),
        silentMs: Math.floor(now - (open.block ? open.pingedAt : heardAt)),
      }
      page.push({
        ...(id && { id }),
        ...(isTokenRemoved && { isTokenRemoved }),
        session,
        program,
        ...times,
        ...this.#context.engine.usageOf(session),
      })
      if (page.length === SESSIONS_PER_MESSAGE) break
    }
    return page
  }

  /** After a failover, a node may have several sessions with the same id. */
  #findById(id: string, lock: number | undefined): SessionNumber | undefined {
    const { sessionManager, engine } = this.#context
    const all = sessionManager.findById(id)
    return all.find((one) => lock !== undefined && engine.resourceOf(one, lock)) ?? all[0]
  }

  #revokeHere(revocation: Revocation, now: Instant): AdminResponse {
    const { sessionManager, engine, outbox, self } = this.#context
    const { id = '', lock, detail, session = this.#findById(id, lock) } = revocation
    if (session === undefined) return { fault: NO_SUCH_SESSION }
    const program = this.#nameOf(session)
    const fault = sessionManager.revocations.begin({ ...revocation, session }, now)
    if (fault !== undefined) return { fault }
    const target = `${self}/${session}${lock === undefined ? '' : `#${lock}`}`
    const named = lock === undefined ? undefined : engine.resourceOf(session, lock)
    const resource = named && { resource: writeResource(named) }
    outbox.observe({ kind: 'revoked', target, ...resource, program, detail })
    return {}
  }
}

/** A pagination cursor: continue at this member, after this session. Serialized as `member-session`. */
interface Cursor {
  readonly member: NodeId
  readonly session: SessionNumber
}

function parseCursor(after = '0-0'): Cursor | undefined {
  const [, member, session] = /^(\d{1,15})-(\d{1,15})$/.exec(after) ?? []
  return member === undefined ? undefined : { member: Number(member), session: Number(session) }
}

function reportOf(node: NodeName, facts: SessionFacts): SessionReport {
  const { id, session, program, forMs, silentMs, held, waiting, isTokenRemoved } = facts
  const known = { program: knownFieldsOf(program), forMs, silentMs, held, waiting }
  return {
    ...(id && { id }),
    node,
    session: String(session),
    ...known,
    ...(isTokenRemoved && { isTokenRemoved }),
  }
}
