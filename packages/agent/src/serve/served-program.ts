/** Drives one program's state machine with the client's sessions and clock. */
import {
  type ClusterOptions,
  ConnectError,
  type ConnectOptions,
  SessionClosedError,
} from '@holdfast/client'
import {
  type Alarm,
  connectOnBehalf,
  createAlarm,
  type Session,
  type Sessions,
  systemClock,
} from '@holdfast/client/internal'
import type { Instant } from '@holdfast/primitives'
import { messageOf } from '@holdfast/primitives/internal'
import { type SessionCall, textOfName } from '@holdfast/session'
import type { SessionPort, SessionPortEvents } from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { endCauseOf } from '../lines/end-cause.ts'
import type { EndCause, Hello, ProcessId, ProgramLine } from '../lines/types.ts'
import { AgentMachine } from '../rules/agent-machine.ts'
import type { SpaceCounts } from '../rules/space-counts.ts'
import type { AgentInput, AgentOutput } from '../rules/types.ts'
import type { Sampler } from './process-sampler.ts'
import { RecipeCalls } from './recipe-calls.ts'
import { makeCall } from './session-call.ts'

/** How an agent reaches the nodes. */
export interface AgentOptions
  extends Pick<ConnectOptions, 'cluster' | 'token' | 'tls' | 'transport' | 'sessionTimeoutMs'>,
    Pick<ClusterOptions, 'clock'> {
  /** As for `connect`. */
  readonly addresses: readonly string[]
  /** Refuses each program that has no token of its own. Default false. */
  readonly requireToken?: boolean
  /** Caps the `mayBlockMs` of each program, and so the time for which a hung one blocks others. Default: no cap. */
  readonly mayBlockMsMax?: number
}

/** The connection to a program. */
export interface Wire {
  /** Takes one line, with its line feed. */
  write(text: string): void
  /** Called once, after the last line, when the program no longer relies on any lock. */
  close(): void
  /** Looks at the process at the other end. */
  readonly sample: Sampler
}

const RETRY_MS = 250

/** One program served by an agent, from its first line until it no longer relies on any lock. */
export class ServedProgram {
  /** Called after each step, with whether a stop would take a lock from the program. */
  onStep: ((hasLocks: boolean) => void) | undefined
  readonly #wire: Wire
  readonly #options: AgentOptions
  readonly #now: () => Instant
  readonly #machine: AgentMachine<SessionPort>
  readonly #alarm: Alarm
  readonly #closing = new AbortController()
  #sessions: Sessions | undefined
  /** The session that holds the program's locks. Cleared when its end is reported to the state machine. */
  #session: Session | undefined
  #recipes: RecipeCalls | undefined
  #leaseUntil: Instant | undefined
  #isExecuting = false

  constructor(wire: Wire, options: AgentOptions, counts: SpaceCounts) {
    const clock = options.clock ?? systemClock()
    this.#wire = wire
    this.#options = options
    this.#now = () => clock.now()
    this.#machine = new AgentMachine(counts, this.#now(), options.mayBlockMsMax)
    this.#alarm = createAlarm(this.#now, this.#tick)
    this.#tick()
  }

  /** Names the program and its locks, for an operator. */
  describe(): string {
    const { hello, locks } = this.#machine
    const pid = hello?.pid === undefined ? '' : ` (pid ${hello.pid})`
    const [first] = locks.map(
      ({ resource }) => `${textOfName(resource.space)}/${textOfName(resource.name)}`,
    )
    const more = locks.length > 1 ? ` and ${locks.length - 1} more` : ''
    return `${JSON.stringify(hello?.name ?? 'program')}${pid} holds ${first}${more}`
  }

  /** Takes the next line of the program. */
  onLine(line: ProgramLine): void {
    // Make the session check for a clock jump before the agent passes its lease on.
    if (line.kind === 'ping') this.#session?.isLeaseValid()
    this.#put({ kind: 'line', line })
  }

  /** The program has closed its connection, or has died. */
  onGone(): void {
    this.#put({ kind: 'program-gone' })
  }

  /** Notifies the program that its locks are lost, and frees them once it can no longer rely on them. */
  stop(why: EndCause): void {
    this.#put({ kind: 'stop', why })
  }

  readonly #tick = (): void => this.#put({ kind: 'tick' })

  /** With `from`, the input is dropped unless that session is still the current one. */
  #put(input: AgentInput<SessionPort>, from?: Session): void {
    const [machine, now] = [this.#machine, this.#now()]
    const { ended, trustedUntil = Number.NEGATIVE_INFINITY } = this.#session ?? {}
    if (trustedUntil !== this.#leaseUntil) {
      const { baseUntil = trustedUntil } = this.#session?.machine.failover.conn.lease ?? {}
      machine.handle({ kind: 'trust', until: trustedUntil, baseUntil }, now)
    }
    this.#leaseUntil = trustedUntil
    if (ended !== undefined) {
      this.#session = undefined
      machine.handle({ kind: 'session-ended', why: endCauseOf(ended) }, now)
    }
    if (from === undefined || from === this.#session) machine.handle(input, now)
    this.#executeAll()
  }

  /** Executing an output may feed the state machine another input. The outermost call drains the results. */
  #executeAll(): void {
    if (this.#isExecuting) return
    this.#isExecuting = true
    for (let outputs = this.#machine.drain(); outputs.length > 0; outputs = this.#machine.drain())
      for (const output of outputs) this.#execute(output)
    this.#isExecuting = false
    this.#alarm.set(this.#machine.deadline())
    this.onStep?.(this.#machine.hasLocks)
  }

  #execute(output: AgentOutput<SessionPort>): void {
    const session = this.#session
    if (output.kind === 'write') this.#wire.write(`${JSON.stringify(output.line)}\n`)
    else if (output.kind === 'send') output.port.send(output.call)
    else if (output.kind === 'hang-up') output.port.close(output.reason)
    else if (output.kind === 'connect') void this.#connect(output.hello)
    else if (output.kind === 'find-session') void this.#findSession()
    else if (output.kind === 'sample') void this.#sample(output.process)
    else if (output.kind === 'release') this.#recipes?.release(output.lock)
    else if (output.kind === 'finished') this.#wire.close()
    else if (output.kind === 'close-session') {
      this.#closing.abort()
      void this.#sessions?.close()
    } else if (session !== undefined && this.#recipes !== undefined)
      makeCall(session, this.#recipes, output.open, (input) => this.#put(input, session))
  }

  async #sample(process: ProcessId): Promise<void> {
    this.#put({ kind: 'sampled', sample: await this.#wire.sample(process) })
  }

  async #connect(hello: Hello): Promise<void> {
    const { addresses, requireToken, mayBlockMsMax: _, ...options } = this.#options
    const { name = 'program', token, mayBlockMs = Infinity } = hello
    const { signal } = this.#closing
    try {
      if (requireToken === true && token === undefined)
        throw new TypeError('this agent serves only programs that give a token of their own')
      // `mayBlockMs` also has to bound a program that is frozen together with its agent.
      const own = { ...options, name, signal, mayBlockMs, ...(token !== undefined && { token }) }
      this.#sessions = await connectOnBehalf(addresses, own, (port) => this.#gated(port, hello))
      if (signal.aborted) await this.#sessions.close()
      this.#put({ kind: 'connected' })
    } catch (error) {
      this.stop({
        reason: isTransient(error) ? 'unreachable' : 'refused',
        detail: messageOf(error),
      })
    }
  }

  /** While no node can grant, the calls wait, as those of a program in Node.js do. */
  async #findSession(): Promise<void> {
    const { signal } = this.#closing
    try {
      while (!signal.aborted && this.#session?.canGrant !== true) await this.#awaitSession(signal)
      this.#put({ kind: 'session-ready' })
    } catch (error) {
      this.stop({ reason: 'refused', detail: messageOf(error) })
    }
  }

  async #awaitSession(signal: AbortSignal): Promise<void> {
    const known = this.#session
    if (known?.ended !== undefined) return this.#tick()
    if (known !== undefined) return await known.authorityOrEnd
    try {
      const sessions = this.#sessions as Sessions
      this.#session = await sessions.next(signal)
      this.#session.onEnd(this.#tick)
      this.#recipes = new RecipeCalls(this.#session, sessions.cluster)
    } catch (error) {
      if (!isTransient(error)) throw error
      await delay(RETRY_MS, undefined, { signal })
    }
  }

  /**
   * Routes everything the session sends through the gate, and reports the program's pid in place of the
   * agent's.
   */
  #gated(port: SessionPort, { pid }: Hello): SessionPort {
    const named = (call: SessionCall): SessionCall => {
      if (call.kind !== 'introduce') return call
      const { pid: _, ...introduction } = call
      return pid === undefined ? introduction : { ...introduction, pid }
    }
    return {
      ...port,
      send: (call) => this.#put({ kind: 'send', port, call: named(call) }),
      close: (reason) => this.#put({ kind: 'hang-up', port, reason }),
      receive: (events) => port.receive(this.#watched(events)),
    }
  }

  /** A node's pong may extend the sublease, or open the gate. */
  #watched(events: SessionPortEvents): SessionPortEvents {
    return {
      ...events,
      onEvents: (all) => {
        events.onEvents?.(all)
        if (this.#session?.trustedUntil !== this.#leaseUntil) this.#tick()
      },
    }
  }
}

function isTransient(error: unknown): boolean {
  if (SessionClosedError.is(error)) return error.reason !== 'refused'
  return ConnectError.is(error) && error.attempts.some((one) => one.mayPass)
}
