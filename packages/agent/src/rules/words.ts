/** The inputs and outputs of the machine that serves one program. */
import type { Instant } from '@holdfast/primitives'
import type { LockMode, ResourceName, SessionCall } from '@holdfast/session'
import type { AgentLine, CallLine, Ending, Hello, ProgramLine, Why } from '../lines/words.ts'

/** A lock of the program, from its request until it is gone. */
export interface ProgramLock {
  /** The program's number of the lock. */
  readonly own: number
  /** The session's number, which is never used again. */
  readonly number: number
  readonly resource: ResourceName
  readonly parent: ProgramLock | undefined
  /** The request or adoption, while it is open. */
  first: OpenCall | undefined
  /** How many calls on this lock are open. */
  calls: number
  /** True from the line that grants the lock, until it is unlocked or lost. */
  isHeld: boolean
}

export interface OpenCall {
  readonly line: CallLine
  readonly lock: ProgramLock | undefined
  /** True when the present session has the call. */
  isSent: boolean
}

/** What the session wants of its connection to a node. The caller tells its connections apart by `port`. */
export type PortOrder<Port> =
  | { readonly kind: 'send'; readonly port: Port; readonly call: SessionCall }
  | { readonly kind: 'hang-up'; readonly port: Port; readonly reason: string }

export type AgentInput<Port> =
  | { readonly kind: 'tick' }
  | { readonly kind: 'line'; readonly line: ProgramLine }
  /** The program has closed its connection, or has died. Never say this when the agent has closed it. */
  | { readonly kind: 'program-gone' }
  /** The agent stops, or the nodes refuse the program. */
  | { readonly kind: 'stop'; readonly why: Why }
  /** Answers `connect`. */
  | { readonly kind: 'connected' }
  /** Answers `find-session`: the session takes requests. */
  | { readonly kind: 'session-ready' }
  /** Comes before the session's `close`, in place of the ends of its locks and calls. */
  | { readonly kind: 'session-ended'; readonly why: Why }
  /** Until when the session is trusted. Comes before each other input, if that has changed. */
  | { readonly kind: 'trust'; readonly until: Instant }
  | { readonly kind: 'completed'; readonly open: OpenCall; readonly ending: Ending }
  | { readonly kind: 'blocking'; readonly lock: ProgramLock; readonly mode: LockMode }
  | { readonly kind: 'unlocked'; readonly lock: ProgramLock }
  | { readonly kind: 'lost'; readonly lock: ProgramLock; readonly why: Why }
  | PortOrder<Port>

export type CallOutput =
  | { readonly kind: 'write'; readonly line: AgentLine }
  /** Answer with `session-ready`, or with `stop`. */
  | { readonly kind: 'find-session' }
  /** Make this call in the session, and answer with `completed`. */
  | { readonly kind: 'call'; readonly open: OpenCall }

export type AgentOutput<Port> =
  | CallOutput
  /** Reach a node for this program. Answer with `connected`, or with `stop`. */
  | { readonly kind: 'connect'; readonly hello: Hello }
  | { readonly kind: 'close-session' }
  /** The program trusts no lock any more, and its last line is written. Close its connection. */
  | { readonly kind: 'finished' }
  | PortOrder<Port>
