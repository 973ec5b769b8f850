/**
 * Pure state machine that serves one program. It sits between the program's lines, its session, and the
 * session's connections, and passes the session lease on to the program as a sublease: each pong carries a
 * deadline.
 *
 *     program ── lines ── calls ── session ── gate ── nodes
 *                           └── sublease ──────┘
 *
 * Invariants:
 *
 * - A1: The session lease covers the deadline of each pong at the time the agent writes it.
 * - A2: A grant follows a pong that the session lease still covers.
 * - A3: Nothing that ends a node's lease early is sent while the program's deadline may depend on it: see
 *   `gate.ts`.
 * - A4: A program that holds a lock and falls silent loses its session, but never before its deadline.
 * - A5: After `watch`, a program is not silent while its process runs: see `process-watch.ts`.
 *
 * Without A2, for example, a program could apply the long deadline of an ended session to a lock of the next
 * session, and keep using that lock after the cluster has freed it.
 */
import { earliestOf, type Instant, type Machine, type Millis } from '@holdfast/primitives'
import {
  type AgentLine,
  type CallResult,
  type EndCause,
  type Hello,
  type InvalidLine,
  PROTOCOL_REVISION,
  PROTOCOL_VERSION,
  type ProgramLine,
} from '../lines/types.ts'
import { Calls, DEFAULT_SPACE, OPEN_CALLS_MAX } from './calls.ts'
import { Gate } from './gate.ts'
import { ProcessWatch } from './process-watch.ts'
import type { SpaceCounts } from './space-counts.ts'
import { Sublease } from './sublease.ts'
import type { AgentInput, AgentOutput, OpenCall, ProgramLock } from './types.ts'

const HELLO_MS: Millis = 60_000
/** A session that ends for one of these reasons must not be replaced automatically. */
const FINAL_ENDS: readonly string[] = ['revoked', 'refused']

export class AgentMachine<Port> implements Machine<AgentInput<Port>, AgentOutput<Port>> {
  readonly #put = (output: AgentOutput<Port>): void => void this.#outputs.push(output)
  readonly #write = (line: AgentLine): void => this.#put({ kind: 'write', line })
  readonly #sublease = new Sublease(this.#write)
  readonly #gate = new Gate<Port>(this.#sublease, this.#put)
  readonly #calls = new Calls(this.#put)
  readonly #watch = new ProcessWatch()
  readonly #counts: SpaceCounts
  readonly #mayBlockMsMax: Millis
  #outputs: AgentOutput<Port>[] = []
  #phase: 'new' | 'connecting' | 'serving' | 'closed' | 'finished' = 'new'
  #lastLineAt: Instant
  #hello: Hello | undefined

  constructor(counts: SpaceCounts, now: Instant, mayBlockMsMax: Millis = Infinity) {
    this.#mayBlockMsMax = mayBlockMsMax
    this.#counts = counts
    this.#lastLineAt = now
  }

  handle(input: AgentInput<Port>, now: Instant): void {
    if (input.kind === 'trust') {
      this.#sublease.trustedUntil = input.until
      this.#sublease.baseUntil = input.baseUntil ?? input.until
      return
    }
    if (input.kind === 'program-gone') this.#onProgramGone()
    else if (input.kind === 'send' || input.kind === 'hang-up') {
      // The gate must know whether the session lease has been shortened.
      this.#review(now)
      this.#gate.put(input, now)
    } else if (!this.#isOver) this.#take(input, now)
    this.#checkDeadlines(now)
  }

  drain(): readonly AgentOutput<Port>[] {
    const taken = this.#outputs
    if (taken.length > 0) this.#outputs = []
    return taken
  }

  deadline(): Instant | undefined {
    const own = this.#phase === 'closed' ? this.#gate.reliedUntil : this.#silentAt
    return earliestOf(own, this.#sampleAt, this.#gate.deadline())
  }

  /** True while a stop would take a lock from the program. */
  get hasLocks(): boolean {
    return this.#phase === 'serving' && this.#calls.hasLocks
  }

  get locks(): readonly ProgramLock[] {
    return this.#calls.locks
  }

  get hello(): Hello | undefined {
    return this.#hello
  }

  get #isOver(): boolean {
    return this.#phase === 'closed' || this.#phase === 'finished'
  }

  get #holds(): boolean {
    return this.#phase === 'serving' && this.#calls.heldCount > 0
  }

  get #silentAt(): Instant | undefined {
    if (this.#phase === 'new') return this.#lastLineAt + HELLO_MS
    if (!this.#holds) return undefined
    const ranAt = Math.max(this.#lastLineAt, this.#watch.ranAt) // A5
    const cappedAt = this.#sublease.silentAt(this.#lastLineAt, this.#mayBlockMsMax)
    return Math.min(this.#sublease.silentAt(ranAt), cappedAt) // A4
  }

  get #sampleAt(): Instant | undefined {
    // A waiter may be granted during its silence.
    if (this.#phase !== 'serving' || this.#calls.isIdle) return undefined
    return this.#watch.dueAt(this.#lastLineAt)
  }

  #review(now: Instant): void {
    if (this.#holds) this.#sublease.review(true, now)
  }

  #checkDeadlines(now: Instant): void {
    if (now >= (this.#silentAt ?? Number.POSITIVE_INFINITY)) {
      const seconds = ((now - this.#lastLineAt) / 1_000).toFixed(1)
      const detail = `this program sent no line for ${seconds} s: it was blocked or stopped for longer than it may be`
      this.#close({ reason: 'stalled', detail })
    }
    if (now >= (this.#sampleAt ?? Number.POSITIVE_INFINITY)) this.#put(this.#watch.ask(now))
    this.#review(now)
    if (!this.#gate.isEmpty) this.#gate.release(now)
    if (!this.#gate.isEmpty && this.#phase === 'serving') this.#sublease.recall()
    if (this.#phase !== 'closed' || now < this.#gate.reliedUntil) return
    this.#phase = 'finished'
    this.#put({ kind: 'finished' })
  }

  #take(input: AgentInput<Port>, now: Instant): void {
    if (input.kind === 'line') this.#onLine(input.line, now)
    else if (input.kind === 'completed') this.#onCompleted(input.open, input.result, now)
    else if (input.kind === 'unlocked') this.#calls.forget(input.lock)
    else if (input.kind === 'blocking') this.#write({ ...input, lock: input.lock.own })
    else if (input.kind === 'lost') this.#onLost(input, now)
    else if (input.kind === 'sampled') this.#watch.onSample(input.sample)
    else if (input.kind === 'holder') this.#write(input)
    else if (input.kind === 'connected') {
      this.#phase = 'serving'
      this.#write({
        kind: 'hello',
        version: PROTOCOL_VERSION,
        revision: PROTOCOL_REVISION,
        callsMax: OPEN_CALLS_MAX,
      })
    } else if (input.kind === 'session-ready') this.#calls.onSessionReady()
    else if (input.kind === 'session-ended') this.#onSessionEnded(input.why)
    else if (input.kind === 'stop') this.#close(input.why)
  }

  #onLine(line: ProgramLine, now: Instant): void {
    this.#lastLineAt = now
    if (line.kind === 'unlock') this.#gate.onWorkEnded(line.lock)
    if (this.#phase === 'new') this.#onFirstLine(line)
    else if (line.kind === 'wrong') this.#refuse(line)
    else if (line.kind === 'ping') this.#sublease.onPing(line.sent, this.#holds, now)
    else if (line.kind === 'heard') this.#sublease.onHeard(line.recall)
    else if (line.kind === 'watch') this.#watch.process ??= line
    else if (line.kind === 'hello') this.#refuse({ reason: 'a connection has only one hello' })
    else if (this.#phase === 'connecting')
      this.#refuse({ ...line, reason: 'wait for the answer to hello' })
    else if (line.kind === 'count')
      this.#calls.answer(
        line,
        this.#counts.change(this.#hello?.token, line.space ?? DEFAULT_SPACE, line.params['change']),
      )
    else this.#calls.add(line)
  }

  #onFirstLine(line: ProgramLine): void {
    if (line.kind === 'hello') {
      this.#phase = 'connecting'
      this.#hello = line
      this.#sublease.mayBlockMs = Math.min(this.#mayBlockMsMax, line.mayBlockMs ?? 0)
      this.#put({ kind: 'connect', hello: line })
      return
    }
    const problem = line.kind === 'wrong' ? `: ${line.reason}` : ''
    this.#close({ reason: 'refused', detail: `the first line must be a hello${problem}` })
  }

  #refuse({ call, lock, reason }: Omit<InvalidLine, 'kind'>): void {
    if (call === undefined) this.#write({ kind: 'refused', reason })
    else this.#calls.answer({ call, lock }, { outcome: 'refused', reason })
  }

  #onCompleted(open: OpenCall, result: CallResult, now: Instant): void {
    if (result.outcome === 'granted') this.#sublease.review(this.#holds, now) // A2
    this.#calls.onCompleted(open, result)
  }

  #onLost(input: Extract<AgentInput<Port>, { kind: 'lost' }>, now: Instant): void {
    const { lock, why, numbers = [lock.number] } = input
    if (lock.isHeld && lock.hasWork) this.#gate.awaitWork(lock, numbers, now) // A3
    this.#calls.forget(lock)
    this.#sublease.onLoss()
    this.#write({ kind: 'lost', lock: lock.own, ...why })
    if (lock.recipe !== undefined) this.#gate.put({ kind: 'release', lock }, now) // A3
  }

  #onSessionEnded(why: EndCause): void {
    if (this.#calls.mayRenew && !FINAL_ENDS.includes(why.reason)) this.#calls.renew()
    else this.#close(why)
  }

  #onProgramGone(): void {
    this.#close({ reason: 'asked', detail: 'this program has closed its connection' })
    this.#sublease.clearOutstanding()
    this.#gate.onWorkEnded()
  }

  #close(why: EndCause): void {
    if (this.#isOver) return
    if (this.#holds) this.#sublease.onLoss() // A3
    this.#phase = 'closed'
    this.#write({ kind: 'closed', ...why })
    this.#put({ kind: 'close-session' })
  }
}
