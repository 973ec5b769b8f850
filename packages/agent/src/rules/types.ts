/** Inputs and outputs of the state machine that serves one program. */
import type { Instant } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { ResourceName } from '@holdfast/session/internal'
import type {
  AgentLine,
  CallLine,
  CallResult,
  EndCause,
  Hello,
  Holder,
  ProcessId,
  ProgramLine,
  Wanted,
} from '../lines/types.ts'
import type { ProcessSample } from './process-watch.ts'

/** A lock of the program, from its request until it is gone. */
export interface ProgramLock {
  /** The program's id for the lock. */
  readonly own: number
  /** The session's id for a plain lock, set when its request is submitted. */
  number: number
  /** The recipe that has the lock for the program. */
  readonly recipe: CallLine['kind'] | undefined
  readonly resource: ResourceName
  readonly parent: ProgramLock | undefined
  /** The request or adoption, while it is open. */
  first: OpenCall | undefined
  /** How many calls on this lock are open. */
  calls: number
  /** True from the line that grants the lock, until it is unlocked or lost. */
  isHeld: boolean
  /** True for a `scoped` lock, until the program's `unlock` says that its work has ended. */
  hasWork: boolean
}

export interface OpenCall {
  readonly line: CallLine
  readonly lock: ProgramLock | undefined
  /** The locks that the calling thread holds. */
  readonly holds: readonly ProgramLock[] | undefined
  /** True once the call has been submitted to the current session. */
  isSent: boolean
}

/** A command from the session to one of its node connections, identified by `port`. */
export type PortCommand<Port> =
  | { readonly kind: 'send'; readonly port: Port; readonly call: SessionCall }
  | { readonly kind: 'hang-up'; readonly port: Port; readonly reason: string }

/** What passes the gate. `release` lets a recipe free what is left of a lost lock, such as its other slots. */
export type GatedCommand<Port> =
  PortCommand<Port> | { readonly kind: 'release'; readonly lock: ProgramLock }

export type AgentInput<Port> =
  | { readonly kind: 'tick' }
  | { readonly kind: 'line'; readonly line: ProgramLine }
  /** The program has closed its connection, or has died. Never report this when the agent closed it. */
  | { readonly kind: 'program-gone' }
  /** The agent stops, or the nodes refuse the program. */
  | { readonly kind: 'stop'; readonly why: EndCause }
  /** Answers `connect`. */
  | { readonly kind: 'connected' }
  /** Answers `sample`, also if the process cannot be seen. */
  | { readonly kind: 'sampled'; readonly sample: ProcessSample | undefined }
  /** Answers `find-session`: the session takes requests. */
  | { readonly kind: 'session-ready' }
  /** Precedes the session's `close`, and replaces the individual events for its locks and calls. */
  | { readonly kind: 'session-ended'; readonly why: EndCause }
  /** The expiry of the session lease, and of its base lease if that is earlier. A change precedes any other input. */
  | { readonly kind: 'trust'; readonly until: Instant; readonly baseUntil?: Instant }
  | { readonly kind: 'completed'; readonly open: OpenCall; readonly result: CallResult }
  | ({ readonly kind: 'blocking'; readonly lock: ProgramLock } & Wanted)
  | ({ readonly kind: 'holder'; readonly call: number } & Holder)
  | { readonly kind: 'unlocked'; readonly lock: ProgramLock }
  | {
      readonly kind: 'lost'
      readonly lock: ProgramLock
      readonly why: EndCause
      /** The session's ids for the locks of a recipe. */
      readonly numbers?: readonly number[]
    }
  | PortCommand<Port>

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
  /** Answer with `sampled`. */
  | { readonly kind: 'sample'; readonly process: ProcessId }
  | { readonly kind: 'close-session' }
  /** The program no longer relies on any lock, and the last line is written. Close its connection. */
  | { readonly kind: 'finished' }
  | GatedCommand<Port>
