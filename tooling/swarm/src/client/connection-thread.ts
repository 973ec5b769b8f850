/**
 * A virtual client's keepalive thread. It runs the production state machine while the program blocks. The memory that
 * the two share is plain objects here; worlds with programs run that of the client library.
 */
import type { SessionCall } from '@holdfast/session'
import {
  type KeepaliveInput,
  type KeepaliveOutput,
  KeepaliveSession,
  type LeaseNews,
  type MirroredLock,
  MirrorReader,
  type MirrorRecord,
  type RouteState,
  type SharedMemory,
} from '@holdfast/session/internal'
import type { ClientSetup } from './contract.ts'
import { type ClientProcess, createAlarm } from './process.ts'
import type { Reader, SessionTransport } from './session-transport.ts'

export interface ConnectionThreadSetup extends ClientSetup {
  readonly process: ClientProcess
  readonly transport: SessionTransport
  readonly introduction: SessionCall
}

export class ConnectionThread implements SharedMemory {
  readonly #setup: ConnectionThreadSetup
  readonly #updates: LeaseNews[] = []
  #log: ((reader: MirrorReader) => void)[] = []
  #published: { readonly state: RouteState; readonly lostMs: number } | undefined
  #route = 1
  #last: KeepaliveSession | undefined
  #isTaken = false
  #isHalted = false
  #isWatching = false
  #running: ((input: KeepaliveInput) => void) | undefined

  constructor(setup: ConnectionThreadSetup) {
    this.#setup = setup
  }

  // --- the program's side --------------------------------------------------------------------------

  readonly claim = (): boolean => !this.#isTaken
  readonly release = (): void => undefined
  readonly nextRoute = (): number => ++this.#route

  confirm(route: number): boolean {
    if (route !== this.#route) return false
    this.#isTaken = false
    this.#running?.({ kind: 'stop' })
    this.#updates.length = 0
    return true
  }

  publish(state: RouteState): void {
    this.#published = { state, lostMs: this.#setup.process.lostMs }
  }

  halt(): void {
    this.#isHalted = true
    this.#running?.({ kind: 'stop' })
  }

  addLock(number: number, lock: MirroredLock | undefined): void {
    const { resource, state, bits, token, since, rare } = lock ?? {}
    const copy = lock && structuredClone({ resource, state, bits, token, since, rare })
    if (!this.#isTaken) this.#log.push((reader) => reader.addLock(number, copy as MirroredLock))
  }

  add(record: MirrorRecord): void {
    const copy = structuredClone(record)
    if (!this.#isTaken) this.#log.push((reader) => reader.add(copy))
  }

  clear(): void {
    this.#log = []
  }

  readNews(): readonly LeaseNews[] {
    return this.#updates.splice(0)
  }

  // --- the thread's side ---------------------------------------------------------------------------

  /** Call this when the program begins to block. */
  watch(): void {
    if (this.#isWatching) return
    this.#isWatching = true
    this.#lookLater()
  }

  #lookLater(): void {
    const { process, at, now, limits, transport } = this.#setup
    const look = (): void => {
      if (this.#isHalted || transport.isFrozen) return
      if (!process.isBlocked && !this.#isTaken) this.#running?.({ kind: 'stop' })
      else if (!this.#running && !this.#isTaken && this.#log.length > 0) this.#start()
      this.#isWatching = process.isBlocked
      if (this.#isWatching) this.#lookLater()
    }
    at(now() + limits.pingMsMax, () => process.whenThreadRuns(look))
  }

  #execute(output: KeepaliveOutput, reader: Reader): void {
    if (output.kind === 'news') this.#updates.push(output.news)
    else if (output.kind === 'ended') this.#running = undefined
    else if (output.kind !== 'status') this.#setup.transport.carryOut(output, reader)
  }

  #start(): void {
    const { process, transport, limits, introduction, tell } = this.#setup
    if (this.#published === undefined) return
    const { state } = this.#published
    let lostMs = process.lostMs
    const put = (input: KeepaliveInput): void => {
      if (this.#running !== put) return
      if (process.lostMs > lostMs)
        machine.handle({ kind: 'clock-jumped', lostMs: process.lostMs - lostMs }, process.now())
      lostMs = process.lostMs
      if (input.kind === 'event' && input.event.kind === 'resumed') tell.onBlockedFailover()
      machine.handle(input, process.now())
      for (const output of machine.drain()) this.#execute(output, reader)
      setAlarm(machine.deadline())
    }
    const reader: Reader = { put, whenRunning: (action) => process.whenThreadRuns(action) }
    const setAlarm = createAlarm(this.#setup, () => reader.whenRunning(() => put({ kind: 'tick' })))
    const machine = new KeepaliveSession(
      {
        ...{ state, introduction, secret: transport.secret, isEmbedded: false },
        limits: this.#setup.limitsBlocks ? { ...limits, sessionTimeoutMs: 0 } : limits,
        reportedUntil: this.#last?.reportedUntil ?? -Infinity,
        lostMs: lostMs - this.#published.lostMs,
        first: transport.openSide(state.opened.node, reader),
        routes: { nextRoute: this.nextRoute, confirm: (route) => route === this.#route },
        takeOver: (ledger) => {
          const mirror = new MirrorReader()
          for (const entry of this.#log) entry(mirror)
          mirror.restore(ledger, 0)
          this.#isTaken = true
          const { baseUntil, extendedUntil } = this.#published?.state ?? state
          return Math.max(baseUntil, extendedUntil)
        },
      },
      process.now(),
    )
    this.#last = machine
    this.#running = put
    put({ kind: 'tick' })
  }
}
