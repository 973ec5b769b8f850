/**
 * One session of a virtual client. It runs the real session machine with the clock of the client's process and
 * a virtual connection. In the client library, `SessionDriver` has this role.
 */
import type { Instant } from '@holdfast/primitives'
import {
  type ClientLimits,
  createSessionMachine,
  type SessionEvent,
  type SessionInput,
  type SessionMachine,
  type SessionMachineOptions,
  type SessionOutput,
} from '@holdfast/session'
import type { Trust } from '../base/facts.ts'
import { Violation } from '../checkers/checker.ts'
import { HeardOfSession } from '../checkers/client-session.ts'
import type { Connection } from './connection.ts'
import { ConnectionThread } from './connection-thread.ts'
import type { ClientProcess } from './process.ts'

export interface SessionSetup {
  readonly client: string
  readonly process: ClientProcess
  readonly limits: ClientLimits
  readonly now: () => Instant
  readonly at: (time: Instant, action: () => void) => void
  /** Takes the outputs of the machine, in order. The session itself sends the messages for the node. */
  readonly hear: (output: SessionOutput) => void
  /** The options with which another session can continue this one. */
  readonly machine?: SessionMachineOptions
  /** The completed calls of all sessions that continue each other. */
  readonly settled?: Set<number>
}

/** An alarm rings this much after its time, because a clock is rounded when it is read. */
export const ROUNDING_MS = 1e-6
/** While the program runs, it hears within this time that it may no longer trust its locks. */
const TOLD_WITHIN_MS = 1

export class VirtualSession {
  readonly trust: Trust
  connection: Connection | undefined
  /** How many sessions have asked for the locks of this one. */
  heirs = 0
  readonly #setup: SessionSetup
  readonly #machine: SessionMachine
  readonly #thread: ConnectionThread
  readonly #heard: HeardOfSession
  /** The outputs that `#moveFirst` has left. */
  readonly #afterMoves: SessionOutput[] = []
  #jumps: number
  #mustEnd = false
  #executing = false
  #isAdrift = false
  #isReady = false
  #armedAt: Instant = Number.POSITIVE_INFINITY

  constructor(setup: SessionSetup) {
    const machine = createSessionMachine(setup.limits, setup.machine)
    this.#setup = setup
    this.#machine = machine
    this.#heard = new HeardOfSession(setup.client, setup.settled)
    this.#jumps = setup.process.jumps
    this.#thread = new ConnectionThread({
      ...setup,
      send: (call) => this.connection?.call(call),
    })
    const catchUp = (): void => this.#catchUp()
    this.trust = {
      get until(): Instant {
        catchUp()
        return setup.process.virtual(machine.trustedUntil)
      },
    }
  }

  get hasEnded(): boolean {
    return this.#machine.ended !== undefined
  }

  get isAdrift(): boolean {
    return this.#isAdrift && !this.hasEnded
  }

  get isSaved(): boolean {
    return this.#machine.former.isSaved
  }

  get isTrusted(): boolean {
    this.#catchUp()
    return this.#setup.process.now() < this.#machine.trustedUntil
  }

  /** Returns true when the thread of the connection handles the event itself. */
  threadTakes(event: SessionEvent): boolean {
    return this.#thread.takes(event)
  }

  /** The program blocks its main thread. It asks for its locks at the moment at which it may have lost them. */
  block(): void {
    this.#thread.standIn()
    const { at, now, process } = this.#setup
    const look = (): void =>
      at(Math.max(this.trust.until + ROUNDING_MS, now()), () => {
        if (!process.isBlocked) return
        if (this.isTrusted) look()
        else if (this.holdsLocks) this.put({ kind: 'tick' })
      })
    look()
  }

  /** The program may ask at any moment whether it has its locks, also while it blocks its main thread. */
  #catchUp(): void {
    const now = this.#setup.process.now()
    if (now < this.#machine.trustedUntil) return
    for (const news of this.#thread.readNews()) this.#machine.handle({ kind: 'heard', news }, now)
  }

  /** Whether the node can grant new locks to this session. */
  get canGrant(): boolean {
    return this.#machine.canGrant
  }

  get holdsLocks(): boolean {
    return this.#heard.held.size > 0
  }

  /** Gives up on a node that opens no session, as the client library does. */
  awaitOpening(): void {
    const { at, now, process, limits } = this.#setup
    at(now() + limits.openMs, () =>
      process.whenRunning(() => {
        if (!this.#isReady) this.put({ kind: 'disconnected', reason: 'not opened' })
      }),
    )
  }

  /** Takes over the locks and calls of a former session. */
  continue(former: VirtualSession): void {
    former.heirs += 1
    this.put({ kind: 'continue', former: former.#machine.former })
    former.put({ kind: 'tick' })
  }

  /** Asks for backups of locks of that session. */
  backUp(first: VirtualSession, locks: readonly number[]): void {
    this.put({ kind: 'back-up', former: first.#machine.former, locks })
  }

  /** Asks the node to save the locks, as `lock.backUp()` does where there is no second node. */
  save(): void {
    if (!this.#machine.canSave) return
    this.put({ kind: 'call', call: { kind: 'save', call: this.nextNumber() } })
  }

  hasBackup(lock: number): boolean {
    return this.#machine.backupOf(lock) === 'held'
  }

  /** Notes that another session now has the lock. Returns false when this session did not have it. */
  gaveAway(lock: number): boolean {
    return this.#heard.held.delete(lock)
  }

  took(lock: number): void {
    this.#heard.held.add(lock)
  }

  nextNumber(): number {
    return this.#machine.nextNumber()
  }

  /** The process slept for too long, so the session must end as soon as the process runs again. */
  expectEnd(): void {
    this.#mustEnd = true
  }

  put(input: SessionInput): void {
    if (this.connection === undefined) return
    this.#assertToldInTime()
    const { client, process } = this.#setup
    const now = process.now()
    if (input.kind !== 'call' && process.jumps !== this.#jumps) {
      this.#jumps = process.jumps
      this.#machine.handle({ kind: 'clock-jumped' }, now)
    }
    this.#catchUp()
    const { trustedUntil } = this.#machine
    this.#machine.handle(input, now)
    this.#assertPromised(input, trustedUntil)
    const isOver = this.hasEnded || this.#machine.former.freedBy !== undefined
    if (this.#mustEnd && !isOver && input.kind !== 'call') {
      throw new Violation('client-session', `${client} slept, and went on to trust its locks`)
    }
    this.#moveFirst()
    if (this.#executing) return
    this.#executing = true
    for (;;) {
      const outputs = [...this.#afterMoves.splice(0), ...this.#machine.drain()]
      if (outputs.length === 0) break
      for (const output of outputs) this.#execute(output)
    }
    this.#executing = false
    this.#arm()
  }

  /** As in `SessionDriver`. The former session may report its end while this one still hands on an earlier output. */
  #moveFirst(): void {
    for (const output of this.#machine.drain()) {
      if (output.kind === 'moved') this.#execute(output)
      else this.#afterMoves.push(output)
    }
  }

  /** Ends the connection. The node hears of it after this time, or never. */
  cut(tellAfterMs: number | undefined): void {
    this.connection?.cut(tellAfterMs)
    this.connection = undefined
  }

  /** The node may have read the ping as soon as it was sent, so its promise may count from then. */
  #assertPromised(input: SessionInput, before: number): void {
    if (input.kind !== 'event' || input.event.kind !== 'pong') return
    const { sent, authorityMs } = input.event
    if (this.#machine.trustedUntil <= Math.max(before, sent + authorityMs)) return
    throw new Violation(
      'client-session',
      `${this.#setup.client} trusts for longer than its node has promised`,
    )
  }

  #assertToldInTime(): void {
    const { client, now, process } = this.#setup
    const { until } = this.trust
    const isLate = until + TOLD_WITHIN_MS < now() && process.ranSince <= until
    if (!isLate || !this.holdsLocks || this.hasEnded) return
    throw new Violation('client-session', `${client} was told too late that its locks are lost`)
  }

  #execute(output: SessionOutput): void {
    if (output.kind === 'ready') this.#isReady = true
    if (output.kind === 'adrift') {
      this.#isAdrift = true
      this.connection?.cut(0)
    }
    if (output.kind === 'send') {
      this.#thread.heardProgram(output.call)
      this.connection?.call(output.call)
    } else if (this.connection !== undefined) {
      this.#heard.hear(output, this)
      this.#setup.hear(output)
    }
  }

  /**
   * Sets an alarm for the machine's deadline. Most deadlines move to a later time, so an alarm may ring too
   * early.
   */
  #arm(): void {
    const deadline = this.#machine.deadline()
    if (deadline === undefined || deadline >= this.#armedAt) return
    const { process, at } = this.#setup
    this.#armedAt = deadline
    at(process.virtual(deadline) + ROUNDING_MS, () => {
      // A newer alarm has replaced this one.
      if (this.#armedAt !== deadline) return
      this.#armedAt = Number.POSITIVE_INFINITY
      process.whenRunning(() => this.put({ kind: 'tick' }))
    })
  }
}
