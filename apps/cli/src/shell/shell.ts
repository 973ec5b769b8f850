import { randomBytes } from 'node:crypto'
import type { RawEvent } from '@holdfast/client'
import type { NumberlessCall } from '@holdfast/client/internal'
import {
  compare,
  expectedWords,
  Fault,
  type GivenWord,
  hear,
  type Subject,
  writeSubject,
} from '@holdfast/lock-engine/internal/script'
import type { SessionEnd } from '@holdfast/session/internal'
import type { Access } from '../access/access.ts'
import { EXIT } from '../io/exit-code.ts'
import { after } from '../io/timer.ts'
import { describeTrouble } from '../io/trouble.ts'
import { catchUp, type Report } from './catch-up.ts'
import type { Step } from './commands.ts'
import { EventBuffer, type Received } from './event-buffer.ts'
import { eventTable, type ShellEvent } from './event-syntax.ts'
import { helpText } from './help.ts'
import { callOf, type Line, stepOf } from './interpret.ts'
import { LineFailure } from './line-failure.ts'
import { type ListenStep, listen, Unmet } from './listen.ts'
import { membersOf, openSession } from './open-session.ts'
import type { Output } from './output.ts'
import { type SessionEntry, ShellState } from './shell-state.ts'

export interface ShellOptions {
  readonly access: Access
  /** The lockspace of names that are given without one. */
  readonly space: string
  readonly output: Output
}

/** A line for the shell itself, with the signal that ends it early. */
interface StepLine extends Line {
  readonly signal: AbortSignal
}

/** The name of the session that the shell opens for a call when there is none yet. */
const FIRST_SESSION = 'main'

/** The interpreter of `holdfast shell`: runs its input line by line. */
export class Shell {
  readonly world: ShellState
  readonly #access: Access
  readonly #output: Output
  readonly #buffer = new EventBuffer()
  /** The session that made the last call. */
  #caller: SessionEntry | undefined
  /** The shell's own pending queries, by session and call number. */
  readonly #internalQueries = new Map<string, (report: Report | undefined) => void>()
  #isClosed = false
  #onAnswered: (() => void) | undefined
  /** Marks the sessions of this shell in lists of locks, which also have those of other shells. */
  readonly #name = `shell-${randomBytes(4).toString('hex')}`

  constructor({ access, space, output }: ShellOptions) {
    this.world = new ShellState(space)
    this.#access = access
    this.#output = output
  }

  /**
   * Runs a line. Resolves with `quit` when it was the last one. Rejects with a `Fault`, with `Unmet`, or with
   * the reason of the signal.
   */
  async run(line: Line, signal: AbortSignal): Promise<'on' | 'quit'> {
    if (line.command.sort === 'step') return this.#step({ ...line, signal })
    const isFirst = this.world.sessions.size === 0 && line.session === undefined
    if (isFirst && !isOnLock(line.command.word)) await this.#open(FIRST_SESSION, undefined, signal)
    this.#call(line)
    return 'on'
  }

  /**
   * Resolves when every call has its answer, or after `ms`, because a request may wait in a queue for ever.
   * Calls of ended sessions do not count.
   */
  async answered(ms: number): Promise<void> {
    if (this.#isAnswered()) return
    await new Promise<void>((resolve) => {
      const stopWaiting = after(ms, resolve)
      this.#onAnswered = () => {
        stopWaiting()
        resolve()
      }
    })
  }

  /** Rejects with a `LineFailure` when a call has no answer and its node grants nothing. */
  async assertNotStuck(): Promise<void> {
    for (const session of this.world.sessions.values()) {
      if (session.raw.ended !== undefined || session.unanswered.size === 0) continue
      const trouble = await this.#troubleOf(session)
      if (trouble === undefined) continue
      const sentence = `a call of session ${session.label} has no answer, because ${trouble}`
      throw new LineFailure(sentence, { exitCode: EXIT.unavailable })
    }
  }

  /** Resolves when the cluster has handled the last call as far as possible. */
  async caughtUp(): Promise<void> {
    if (this.#caller === undefined) return
    const living = [...this.world.sessions.values()].filter(({ raw }) => raw.ended === undefined)
    await catchUp(this.#caller, living, (session, query) => this.#query(session, query))
  }

  /** Sends an internal query, without showing the reply. */
  #query({ label, raw }: SessionEntry, query: NumberlessCall): Promise<Report | undefined> {
    const number = raw.send(query)
    return new Promise((resolve) => this.#internalQueries.set(`${label} ${number}`, resolve))
  }

  /**
   * Throws `Unmet` for an event without a line in the script. The end of a session that the script has closed
   * needs no line.
   */
  assertNoUnexpectedEvents(): void {
    const received = this.#buffer.untaken.find(
      ({ of }) => this.#sessionOfSubject(of).raw.ended?.reason !== 'asked',
    )
    if (received === undefined) return
    const compared = compare({ outcomes: ['nothing'], words: new Map() }, received)
    throw new Unmet(`no line tells what was heard of ${writeSubject(received.of)}`, compared)
  }

  #isAnswered(): boolean {
    const sessions = [...this.world.sessions.values()]
    return sessions.every(({ raw, unanswered }) => raw.ended !== undefined || unanswered.size === 0)
  }

  /** Ends all sessions and frees their locks. The shell shows nothing more. */
  close(): void {
    this.#isClosed = true
    for (const { raw } of this.world.sessions.values()) raw.close()
  }

  #call(line: Line): void {
    const { command, given } = line
    const session = this.#sessionOf(line)
    const call = callOf(line, this.world.names(session))
    const label = given.get('lock')?.value
    if (label !== undefined && isNewLock(call.kind)) this.#buffer.forget({ lock: label })
    const number = session.raw.send(call)
    this.#caller = session
    this.world.onSent(session, call, { number, ...(label === undefined ? {} : { label }) })
    this.#output.sent(session.label, command.word, number)
  }

  /** The session for a call: that of the line's prefix, that of its lock, or the current one. */
  #sessionOf({ command: { word }, given, session: prefix }: Line): SessionEntry {
    const label = given.get('lock')
    if (!isOnLock(word) || label === undefined) return this.#livingSession(prefix)
    const { session } = this.world.lock(label.value)
    return this.#livingSession(prefix ?? { ...label, value: session.label })
  }

  #livingSession(named: GivenWord | undefined): SessionEntry {
    const session = named === undefined ? this.world.current : this.world.session(named.value)
    if (session === undefined) throw new Fault('there is no session yet; open one: session a')
    const { label, raw } = session
    if (raw.ended === undefined) return session
    throw new LineFailure(
      `session ${label} has ended (${raw.ended.reason}); open it again: session ${label}`,
      { exitCode: EXIT.lost, word: named },
    )
  }

  async #step(line: StepLine): Promise<'on' | 'quit'> {
    const step = stepOf(line, this.world.names(undefined))
    switch (step.kind) {
      case 'session':
        await this.#openAll(step, line.signal)
        break
      case 'use':
        this.world.current = this.world.session(step.session)
        break
      case 'close':
        this.#caller = this.#livingSession(line.session)
        this.#caller.raw.close()
        break
      case 'show':
        this.#output.show(this.world)
        break
      case 'help':
        this.#output.help(helpText(step.command))
        break
      case 'quit':
        return 'quit'
      default:
        await this.#listen(step, line)
    }
    return 'on'
  }

  async #listen(step: ListenStep, { given, signal, isTold }: StepLine): Promise<void> {
    const words =
      step.kind === 'expect'
        ? expectedWords(given, this.world.names(this.#sessionOfSubject(step.of)), eventTable)
        : new Map<string, string>()
    await listen(step, { buffer: this.#buffer, words, isAll: isTold === true, signal })
    this.#output.met()
  }

  #sessionOfSubject(of: Subject): SessionEntry {
    return 'lock' in of ? this.world.lock(of.lock).session : this.world.session(of.session)
  }

  /** Several sessions are spread round-robin over the nodes. */
  async #openAll(
    { sessions, node }: Extract<Step, { kind: 'session' }>,
    signal: AbortSignal,
  ): Promise<void> {
    const isSpread = node === undefined && sessions.length > 1
    const nodes = isSpread ? await membersOf(this.#access, signal) : [{ node }]
    for (const [index, label] of sessions.entries()) {
      await this.#open(label, nodes[index % nodes.length]?.node, signal)
    }
  }

  async #open(label: string, node: string | undefined, signal: AbortSignal): Promise<void> {
    const { sessions } = this.world
    if (sessions.get(label)?.raw.ended === undefined && sessions.has(label)) {
      throw new Fault(`session ${label} is open already; close it first: ${label}: close`)
    }
    let entry: SessionEntry | undefined
    const raw = await openSession({
      access: this.#access,
      name: `${this.#name}-${label}`,
      node,
      signal,
      onEvent: (event) => {
        if (entry !== undefined) this.#onEvent(entry, event)
      },
      onEnd: (end) => {
        if (entry !== undefined) this.#onEnd(entry, end)
      },
    })
    entry = { label, raw, locks: new Map(), unanswered: new Set() }
    this.#buffer.forget({ session: label })
    sessions.set(label, entry)
    this.world.current = entry
    this.world.nodes.add(raw.opened.node)
    this.#output.opened(label, raw.opened.node, raw.opened.session)
    // The session may have ended before this entry existed.
    if (raw.ended !== undefined) this.#onEnd(entry, raw.ended)
    else await this.#reportTrouble(entry)
  }

  /** Warns the user if the session's node cannot grant locks, since its calls will wait. */
  async #reportTrouble(session: SessionEntry): Promise<void> {
    const trouble = await this.#troubleOf(session)
    if (trouble !== undefined) this.#output.trouble(trouble)
  }

  async #troubleOf(session: SessionEntry): Promise<string | undefined> {
    const report = await this.#query(session, { kind: 'query', what: 'status' })
    const trouble = report?.status?.trouble
    return trouble && `nothing is granted now: ${describeTrouble(trouble)}`
  }

  #onEvent(session: SessionEntry, event: RawEvent): void {
    const key = 'call' in event ? `${session.label} ${event.call}` : ''
    const onReport = this.#internalQueries.get(key)
    if (onReport !== undefined) {
      this.#internalQueries.delete(key)
      onReport(event.kind === 'report' ? event : undefined)
      return
    }
    const lock = this.world.onEvent(session, event)
    const of: Subject = lock === undefined ? { session: session.label } : { lock: lock.label }
    this.#receive({ of, event }, session)
  }

  #onEnd(session: SessionEntry, end: SessionEnd): void {
    for (const [key, onReport] of this.#internalQueries) {
      if (key.startsWith(`${session.label} `)) onReport(undefined)
    }
    this.#receive({ of: { session: session.label }, event: { kind: 'closed', ...end } }, session)
  }

  // The event is shown first, because the step that takes it may show something, too.
  #receive(
    incoming: { readonly of: Subject; readonly event: ShellEvent },
    session: SessionEntry,
  ): void {
    if (this.#isClosed) return
    const received: Received = hear({ ...incoming, names: this.world.names(session) }, eventTable)
    this.#output.heard(received)
    this.#buffer.add(received)
    if (this.#onAnswered !== undefined && this.#isAnswered()) this.#onAnswered()
  }
}

function isNewLock(kind: string): boolean {
  return kind === 'request' || kind === 'adopt'
}

function isOnLock(word: string): boolean {
  return word === 'convert' || word === 'unlock' || word === 'cancel'
}
