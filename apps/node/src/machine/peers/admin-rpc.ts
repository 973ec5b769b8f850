/**
 * RPC between nodes for admin operations, such as looking up a session's program or revoking the session.
 * Locks do not carry program names, so that they stay small.
 *
 *     caller ── node-question ──► the session's node
 *       └◄────── node-answer ────────┘
 *
 * Every request has a timeout, because the peer may be down.
 */
import { taskLimits } from '@holdfast/lock-engine/internal'
import type { Epoch, Instant, Millis, NodeId } from '@holdfast/primitives'
import {
  type Check,
  hasShape,
  isFlag,
  isListOf,
  isOpenUnion,
  isText,
  isUint,
} from '@holdfast/primitives/internal'
import type { MemberCounts, Program, SessionReport } from '@holdfast/session/internal'
import type { SessionNumber } from '../model/inputs.ts'

/** Maximum sessions per response. They fit in a 64 KiB frame even with the longest program names. */
export const SESSIONS_PER_MESSAGE = 100

export const LINKS_PER_MESSAGE = 400

export type AdminRequest =
  /**
   * Requests the programs of these sessions, and the links of those with these `ids`.
   */
  | {
      readonly kind: 'programs'
      readonly sessions: readonly SessionNumber[]
      readonly ids?: readonly string[]
      /** Also requests what the tasks of these waiting locks hold. */
      readonly waits?: readonly WaitingLock[]
    }
  /** Asks for a page of sessions: those with a higher number than this one. */
  | { readonly kind: 'sessions'; readonly after: SessionNumber }
  /** Asks for the counts of the node. */
  | { readonly kind: 'counts' }
  /** One-way: the sender is shutting down, and announces the programs of its sessions that have locks. */
  | {
      readonly kind: 'leaving'
      readonly isFirst: boolean
      readonly programs: readonly SessionProgram[]
    }
  /** One-way: the sender's release, the epoch in which it joined, and the digest of its access file. */
  | {
      readonly kind: 'release'
      readonly release: string
      readonly joined: Epoch
      readonly access?: string
    }
  /** Revokes a session, or one of its locks. */
  | {
      readonly kind: 'revoke'
      readonly session?: SessionNumber
      /** Instead of `session`: a prefix of its id. */
      readonly id?: string
      readonly lock?: number
      /** The operator who wants it, and the reason. */
      readonly detail: string
    }

export interface WaitingLock {
  readonly session: SessionNumber
  readonly lock: number
}

export interface AdminResponse {
  /** One list for each of `waits`. */
  readonly taskHolds?: readonly (readonly number[])[]
  readonly programs?: readonly SessionProgram[]
  readonly sessions?: readonly SessionFacts[]
  readonly branches?: readonly LinkFacts[]
  readonly counts?: MemberCounts
  /** The error message, if the request failed. */
  readonly fault?: string
}

export interface SessionProgram {
  readonly session: SessionNumber
  readonly program: Program
  readonly id?: string
}

/** The facts about a session that its own node knows. */
export interface SessionFacts
  extends SessionProgram,
    Pick<SessionReport, 'forMs' | 'silentMs' | 'held' | 'waiting' | 'isTokenRemoved'> {}

export interface LinkFacts extends Pick<SessionFacts, 'session' | 'held' | 'waiting'> {
  /** The id of the link's session. */
  readonly id: string
}

export type AdminMessage =
  | { readonly kind: 'node-question'; readonly ask: number; readonly question: AdminRequest }
  | { readonly kind: 'node-answer'; readonly ask: number; readonly answer: AdminResponse }

interface Pending {
  readonly to: NodeId
  readonly until: Instant
  readonly onAnswer: (answer: AdminResponse | undefined) => void
}

const TIMEOUT_MS: Millis = 1_000
/** Maximum outstanding requests. Further ones fail without being sent. */
const PENDING_MAX = 10_000

export interface AdminRpcContext {
  send(to: NodeId, message: AdminMessage, now: Instant): void
  answer(question: AdminRequest, from: NodeId, now: Instant): AdminResponse
}

export class AdminRpc {
  readonly #context: AdminRpcContext
  readonly #pending = new Map<number, Pending>()
  #lastAsk = 0

  constructor(context: AdminRpcContext) {
    this.#context = context
  }

  /** Sends a request. `onAnswer` is called once, with the response or with `undefined` on timeout. */
  ask(to: NodeId, question: AdminRequest, onAnswer: Pending['onAnswer'], now: Instant): void {
    if (this.#pending.size >= PENDING_MAX) {
      onAnswer(undefined)
      return
    }
    this.#lastAsk += 1
    this.#pending.set(this.#lastAsk, { to, until: now + TIMEOUT_MS, onAnswer })
    this.#context.send(to, { kind: 'node-question', ask: this.#lastAsk, question }, now)
  }

  /** Sends a one-way notification. */
  notify(to: NodeId, question: AdminRequest, now: Instant): void {
    this.#context.send(to, { kind: 'node-question', ask: 0, question }, now)
  }

  /** Returns false if the message is not an admin request or response. */
  receive(from: NodeId, message: unknown, now: Instant): boolean {
    if (!isAdminMessage(message)) return false
    if (message.kind === 'node-question') {
      const answer = this.#context.answer(message.question, from, now)
      if (message.ask > 0)
        this.#context.send(from, { kind: 'node-answer', ask: message.ask, answer }, now)
    } else if (this.#pending.get(message.ask)?.to === from) {
      this.#end(message.ask, message.answer)
    }
    return true
  }

  expire(now: Instant): void {
    for (const [ask, { until }] of this.#pending) {
      if (until > now) break
      this.#end(ask, undefined)
    }
  }

  /** All requests have the same timeout, so the oldest expires first. */
  deadline(): Instant | undefined {
    const [oldest] = this.#pending.values()
    return oldest?.until
  }

  #end(ask: number, answer: AdminResponse | undefined): void {
    const pending = this.#pending.get(ask)
    this.#pending.delete(ask)
    pending?.onAnswer(answer)
  }
}

const number = isUint()
const isDetail = isText(2_048)

export const isProgram: Check<Program> = hasShape<Program>(
  { name: isText(64) },
  { host: isText(64), pid: number, from: isText(64), user: isText(64), tokenId: isText(64) },
)

const sessionProgram = { session: number, program: isProgram }
const isSessionProgram = hasShape<SessionProgram>(sessionProgram, { id: isText(64) })
const isWaitingLock = hasShape<WaitingLock>({ session: number, lock: number }, {})

const isAdminRequest = isOpenUnion<AdminRequest>({
  programs: [
    { sessions: isListOf(number, SESSIONS_PER_MESSAGE) },
    {
      ids: isListOf(isText(64), SESSIONS_PER_MESSAGE),
      waits: isListOf(isWaitingLock, taskLimits.perMessageMax),
    },
  ],
  sessions: [{ after: number }, {}],
  counts: [{}, {}],
  leaving: [{ isFirst: isFlag, programs: isListOf(isSessionProgram, SESSIONS_PER_MESSAGE) }, {}],
  release: [{ release: isText(64), joined: number }, { access: isText(64) }],
  revoke: [{ detail: isDetail }, { session: number, id: isText(64), lock: number }],
})

const isSessionFacts = hasShape<SessionFacts>(
  { ...sessionProgram, forMs: number, silentMs: number, held: number, waiting: number },
  { id: isText(64), isTokenRemoved: isFlag },
)

const isLinkFacts = hasShape<LinkFacts>(
  { session: number, id: isText(64), held: number, waiting: number },
  {},
)

const isAdminResponse = hasShape<AdminResponse>(
  {},
  {
    programs: isListOf(isSessionProgram, SESSIONS_PER_MESSAGE),
    sessions: isListOf(isSessionFacts, SESSIONS_PER_MESSAGE),
    branches: isListOf(isLinkFacts, LINKS_PER_MESSAGE),
    counts: hasShape<MemberCounts>({ grants: number, waitedMs: number }, { orphans: number }),
    taskHolds: isListOf(isListOf(number, taskLimits.holdsMax), taskLimits.perMessageMax),
    fault: isDetail,
  },
)

const isMessage = isOpenUnion<AdminMessage>({
  'node-question': [{ ask: number, question: isAdminRequest }, {}],
  'node-answer': [{ ask: number, answer: isAdminResponse }, {}],
})

function isAdminMessage(value: unknown): value is AdminMessage {
  return isMessage(value)
}
