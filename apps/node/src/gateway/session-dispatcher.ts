/**
 * Connects remote and in-process sessions to the node's state machine: numbers them, turns their calls into
 * inputs, and dispatches events back to them.
 */
import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { queueMicrotask } from '@holdfast/transport/timers'
import type { NodeInput, SessionNumber } from '../machine/index.ts'

/** Applies backpressure to a client that sends calls faster than the node handles them. */
export interface FlowControl {
  /** Called when many of the session's calls are queued. None is dropped, but the sender should pause. */
  pause(): void
  /** Called when the node has handled the waiting calls. */
  resume(): void
}

/** Manages the sessions of one incarnation, for remote channels and in-process clients. */
export interface SessionDispatcher {
  /**
   * Opens a session. `onEvents` gets all its events, and `closed` is the last one. Call `gone` or `abandon`
   * afterwards.
   */
  open(program: SessionLabel, onEvents: OnEvents, flowControl?: FlowControl): SessionNumber
  /** If the node can answer at once, the frame gets that event instead of `onEvents`, before this returns. */
  call(session: SessionNumber, call: SessionCall, frame?: Frame): void
  /** The connection has ended: see the input `session-gone`. A proof of death may follow in a second call. */
  gone(session: SessionNumber, isDead: boolean): void
  /**
   * The connection is closed, but the session lease may still be valid. The locks are freed when it expires.
   */
  abandon(session: SessionNumber): void
  /** Delivers events from the state machine to a session. */
  deliver(session: SessionNumber, events: readonly SessionEvent[]): void
  /** Lifts backpressure: the node has room for further calls of a paused session. */
  hasRoom(session: SessionNumber): void
  /** Tells every session that the node stops. */
  closeAll(): void
  /** Tells that to the sessions within this process only. True if no session is left that relies on this node's lease. */
  closeEmbedded(): boolean
  /** The number of sessions that are open, or abandoned with a lease that may still be valid. */
  size(): number
}

/** What the connection reveals about its client. */
export type SessionLabel = Pick<
  Extract<NodeInput, { readonly kind: 'session-opened' }>,
  'label' | 'from' | 'login' | 'mayAdminister' | 'isEmbedded' | 'ofMember'
>

/** The part of the dispatcher that one connection uses. */
export type ClientDispatcher = Pick<SessionDispatcher, 'open' | 'call' | 'gone' | 'abandon'>

export type OnEvents = (events: readonly SessionEvent[]) => void
export type AnswerNow = (
  session: SessionNumber,
  call: SessionCall,
  now: Instant,
) => SessionEvent | undefined

/** Calls that came together. One reading of the clock serves them all, because it was taken after they came. */
export interface Frame {
  readonly now: Instant
  onAnswer(event: SessionEvent): void
}

interface Program {
  readonly onEvents: OnEvents
  readonly flowControl: FlowControl | undefined
  readonly isEmbedded?: boolean | undefined
  readonly ofMember?: string | undefined
  /** True once the state machine has closed the session. */
  isOver: boolean
}

/**
 * `put` accepts every input. A `false` result signals backpressure: the session should pause until `hasRoom`.
 */
export function createSessionDispatcher(
  put: (input: NodeInput) => boolean,
  answerNow?: AnswerNow,
): SessionDispatcher {
  const programs = new Map<SessionNumber, Program>()
  let last: SessionNumber = 0
  let isClosed = false

  return {
    open(program, onEvents, flowControl) {
      last += 1
      if (isClosed) {
        queueMicrotask(() => onEvents(STOPPED))
        return last
      }
      const { isEmbedded, ofMember } = program
      programs.set(last, { onEvents, flowControl, isOver: false, isEmbedded, ofMember })
      put({ kind: 'session-opened', session: last, ...program })
      return last
    },
    call(session, call, frame) {
      const program = programs.get(session)
      if (program === undefined || (program.isOver && call.kind !== 'close')) return
      const answer = frame && answerNow?.(session, call, frame.now)
      if (answer !== undefined) frame?.onAnswer(answer)
      else if (!put({ kind: 'session-call', session, call })) program.flowControl?.pause()
    },
    gone(session, isDead) {
      if (programs.delete(session) || (isDead && !isClosed))
        put({ kind: 'session-gone', session, isDead })
    },
    abandon(session) {
      const program = programs.get(session)
      if (program === undefined) return
      if (program.isOver) programs.delete(session)
      else programs.set(session, ABANDONED)
      put({ kind: 'session-abandoned', session })
    },
    deliver(session, events) {
      const program = programs.get(session)
      if (program === undefined || program.isOver) return
      const end = events.findIndex(({ kind }) => kind === 'closed')
      if (end !== -1) {
        if (program === ABANDONED) programs.delete(session)
        else program.isOver = true
      }
      program.onEvents(end === -1 ? events : events.slice(0, end + 1))
    },
    hasRoom: (session) => programs.get(session)?.flowControl?.resume(),
    closeAll() {
      isClosed = true
      const all = [...programs.values()]
      programs.clear()
      for (const { onEvents, isOver } of all) {
        if (!isOver) onEvents(STOPPED)
      }
    },
    closeEmbedded() {
      for (const [session, { isEmbedded }] of programs)
        if (isEmbedded) this.deliver(session, STOPPED)
      return !isClosed && [...programs.values()].every(({ ofMember }) => ofMember !== undefined)
    },
    size: () => programs.size,
  }
}

/** Discards the events of an abandoned session. */
const ABANDONED: Program = { onEvents: () => undefined, flowControl: undefined, isOver: false }

const STOPPED: readonly SessionEvent[] = [{ kind: 'closed', reason: 'node-stopped' }]
