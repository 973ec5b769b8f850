/**
 * The questions between nodes on behalf of operators: which program has a session, and the order to revoke it.
 * Locks do not have the names of programs, so that they stay small.
 *
 *   asker ── node-question ──► the node of the session
 *     └◄────── node-answer ───────┘
 *
 * An answer may never come, because the other node may be gone or of an older release. So each question has a
 * time limit.
 */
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
import type { MemberCounts, Program, SessionReport } from '@holdfast/session'
import type { SessionNumber } from '../model/inputs.ts'

/** How many sessions one answer has. They fit into a frame of 64 KiB, whatever the names of their programs. */
export const SESSIONS_PER_MESSAGE = 100

export const BRANCHES_PER_MESSAGE = 400

export type Question =
  /** Asks for the programs of these sessions, and for the branches of the sessions with these `ids`. */
  | {
      readonly kind: 'programs'
      readonly sessions: readonly SessionNumber[]
      readonly ids?: readonly string[]
    }
  /** Asks for a page of sessions: those with a higher number than this one. */
  | { readonly kind: 'sessions'; readonly after: SessionNumber }
  /** Asks for the counts of the node. */
  | { readonly kind: 'counts' }
  /** The asker leaves, and names the programs of its sessions with locks. It needs no answer. */
  | {
      readonly kind: 'leaving'
      readonly isFirst: boolean
      readonly programs: readonly SessionProgram[]
    }
  /** The asker names its release, the view that admitted it, and the digest of its access file. It needs no answer. */
  | {
      readonly kind: 'release'
      readonly release: string
      readonly joined: Epoch
      readonly access?: string
      /** True when the asker's deadlock search knows joint parties. */
      readonly knowsJoints?: boolean
    }
  /** Revokes a session, or one of its locks. */
  | {
      readonly kind: 'revoke'
      readonly session?: SessionNumber
      /** Instead of `session`: the beginning of its id. */
      readonly id?: string
      readonly lock?: number
      /** The operator who wants it, and the reason. */
      readonly detail: string
    }

export interface Answer {
  readonly programs?: readonly SessionProgram[]
  readonly sessions?: readonly SessionFacts[]
  readonly branches?: readonly BranchFacts[]
  readonly counts?: MemberCounts
  /** The reason why it was not done. */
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

export interface BranchFacts extends Pick<SessionFacts, 'session' | 'held' | 'waiting'> {
  /** The id of the program's first session. */
  readonly id: string
}

export type QuestionMessage =
  | { readonly kind: 'node-question'; readonly ask: number; readonly question: Question }
  | { readonly kind: 'node-answer'; readonly ask: number; readonly answer: Answer }

interface Pending {
  readonly to: NodeId
  readonly until: Instant
  readonly onAnswer: (answer: Answer | undefined) => void
}

const LIMIT_MS: Millis = 1_000
/** How many questions may wait for an answer. Further ones are not sent. */
const PENDING_MAX = 10_000

export interface QuestionsContext {
  send(to: NodeId, message: QuestionMessage, now: Instant): void
  answer(question: Question, from: NodeId, now: Instant): Answer
}

export class Questions {
  readonly #context: QuestionsContext
  readonly #pending = new Map<number, Pending>()
  #lastAsk = 0

  constructor(context: QuestionsContext) {
    this.#context = context
  }

  /** Sends a question. `onAnswer` is called once: with the answer, or with `undefined` when none came in time. */
  ask(to: NodeId, question: Question, onAnswer: Pending['onAnswer'], now: Instant): void {
    if (this.#pending.size >= PENDING_MAX) {
      onAnswer(undefined)
      return
    }
    this.#lastAsk += 1
    this.#pending.set(this.#lastAsk, { to, until: now + LIMIT_MS, onAnswer })
    this.#context.send(to, { kind: 'node-question', ask: this.#lastAsk, question }, now)
  }

  /** Sends a question that needs no answer. */
  tell(to: NodeId, question: Question, now: Instant): void {
    this.#context.send(to, { kind: 'node-question', ask: 0, question }, now)
  }

  /** Returns false when the message is neither a question nor an answer. */
  receive(from: NodeId, message: unknown, now: Instant): boolean {
    if (!isQuestionMessage(message)) return false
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

  /** All questions have the same time limit, so the oldest one ends next. */
  deadline(): Instant | undefined {
    const [oldest] = this.#pending.values()
    return oldest?.until
  }

  #end(ask: number, answer: Answer | undefined): void {
    const pending = this.#pending.get(ask)
    this.#pending.delete(ask)
    pending?.onAnswer(answer)
  }
}

const number = isUint()
const isWords = isText(2_048)

export const isProgram: Check<Program> = hasShape<Program>(
  { name: isText(64) },
  { host: isText(64), pid: number, from: isText(64), user: isText(64), tokenId: isText(64) },
)

const sessionProgram = { session: number, program: isProgram }
const isSessionProgram = hasShape<SessionProgram>(sessionProgram, { id: isText(64) })

const isQuestion = isOpenUnion<Question>({
  programs: [
    { sessions: isListOf(number, SESSIONS_PER_MESSAGE) },
    { ids: isListOf(isText(64), SESSIONS_PER_MESSAGE) },
  ],
  sessions: [{ after: number }, {}],
  counts: [{}, {}],
  leaving: [{ isFirst: isFlag, programs: isListOf(isSessionProgram, SESSIONS_PER_MESSAGE) }, {}],
  release: [
    { release: isText(64), joined: number },
    { access: isText(64), knowsJoints: isFlag },
  ],
  revoke: [{ detail: isWords }, { session: number, id: isText(64), lock: number }],
})

const isSessionFacts = hasShape<SessionFacts>(
  { ...sessionProgram, forMs: number, silentMs: number, held: number, waiting: number },
  { id: isText(64), isTokenRemoved: isFlag },
)

const isBranchFacts = hasShape<BranchFacts>(
  { session: number, id: isText(64), held: number, waiting: number },
  {},
)

const isAnswer = hasShape<Answer>(
  {},
  {
    programs: isListOf(isSessionProgram, SESSIONS_PER_MESSAGE),
    sessions: isListOf(isSessionFacts, SESSIONS_PER_MESSAGE),
    branches: isListOf(isBranchFacts, BRANCHES_PER_MESSAGE),
    counts: hasShape<MemberCounts>({ grants: number, waitedMs: number }, {}),
    fault: isWords,
  },
)

const isMessage = isOpenUnion<QuestionMessage>({
  'node-question': [{ ask: number, question: isQuestion }, {}],
  'node-answer': [{ ask: number, answer: isAnswer }, {}],
})

function isQuestionMessage(value: unknown): value is QuestionMessage {
  return isMessage(value)
}
