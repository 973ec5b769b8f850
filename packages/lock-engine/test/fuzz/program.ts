/**
 * A program that keeps its locks over several sessions, by the rules of the real client. It holds backups in a second
 * session, and continues its session in another one. During a move it makes no call on the locks that move.
 */
import type { EngineEvent, LockMode } from '../../src/model/messages.ts'
import { classOf, valueCell } from '../harness/specification.ts'
import { TICKET, ticketed } from '../harness/tickets.ts'
import { bytesOf, type Completion, type Session, type Words } from '../harness/world.ts'
import { isInside } from './claims.ts'
import { inWords } from './life.ts'
import {
  checkSame,
  type Inherited,
  isSameClaim,
  type ProgramLock,
  type Request,
} from './program-lock.ts'
import type { Weather } from './weather.ts'

/** What the programs of one life share. */
export interface Town {
  readonly weather: Weather
  /** The sessions that the life has closed. */
  readonly ended: ReadonlySet<Session>
  /** Call this before the program takes note of a grant. */
  onGrant(lock: ProgramLock, grant: Completion | Inherited): void
  onWrite(lock: ProgramLock, text: string, isCertain: boolean): void
}

interface Former {
  readonly session: Session
  /** The heir asks older sessions only after the answer of this one. */
  readonly goesFirst: boolean
  /** The program has given the session up, and wants none of its locks. */
  readonly isFreed: boolean
  state: 'unasked' | 'asked' | 'known' | 'unknown'
}

export class Program {
  readonly locks = new Map<number, ProgramLock>()
  main: Session
  second: Session | undefined
  /** Newest first. */
  formers: Former[] = []
  /** What the program does at the end of each call, by session and call. */
  readonly open = new Map<Session, Map<number, (event: EngineEvent) => void>>()
  readonly #town: Town
  /** The requests that the program has made again in this move. */
  readonly #repeated = new Set<ProgramLock>()
  #hadBackups = false
  #numbers = 0

  constructor(town: Town, main: Session) {
    this.#town = town
    this.main = main
    this.open.set(main, new Map())
  }

  isAlive(session: Session | undefined): session is Session {
    return (
      session !== undefined && session.process.state !== 'halted' && !this.#town.ended.has(session)
    )
  }

  /** A lock that moves may be in any of the sessions, so the program needs all of them. */
  trusts({ mode, at, backup }: ProgramLock): boolean {
    if (mode === undefined) return false
    if (backup === 'held' && this.isAlive(this.second)) return true
    if (!this.isAlive(this.main)) return false
    return at === this.main || this.#needed().every((session) => this.isAlive(session))
  }

  #needed(): readonly Session[] {
    return this.formers.filter(({ isFreed }) => !isFreed).map(({ session }) => session)
  }

  onEvent(session: Session, event: EngineEvent): void {
    const calls = this.open.get(session)
    if (calls === undefined) return
    this.#town.weather.trace.push(`    s${session.number} ${inWords(event)}`)
    if (event.kind === 'blocking' || event.kind === 'queued') {
      this.#onWait(session, event)
      return
    }
    if (event.kind === 'inherited') this.#onInherited(session, event)
    if (!('call' in event)) return
    if (event.kind === 'completion' && event.outcome === 'refused')
      throw new Error(`refused: ${event.reason}`)
    const then = calls.get(event.call)
    calls.delete(event.call)
    then?.(event)
  }

  #call(
    session: Session,
    words: Words,
    then: (event: EngineEvent) => void = () => undefined,
  ): void {
    const { trace, world } = this.#town.weather
    const call = session.calls + 1
    trace.push(
      `s${session.number} on ${session.process.id}: ${inWords({ ...words, call, ticket: undefined })}`,
    )
    this.open.get(session)?.set(call, then)
    world.call(session, { ...words, call })
  }

  #giveUp(session: Session, locks: readonly number[]): void {
    const { trace, world } = this.#town.weather
    trace.push(`s${session.number} gives up [${locks}]`)
    world.cluster.give(session.process, { kind: 'locks-revoked', session: session.number, locks })
  }

  // --- locks ------------------------------------------------------------------------------------

  get nextNumber(): number {
    return this.#numbers + 1
  }

  request(request: Request, parent?: ProgramLock): void {
    this.#numbers += 1
    const { lock: number, resource } = request
    const path = parent === undefined ? resource.name : `${parent.path}/${resource.name}`
    const lock = { number, path, parent, request, at: this.main, wanted: request }
    this.locks.set(number, lock)
    this.#ask(lock, request)
  }

  #ask(lock: ProgramLock, words: Words): void {
    this.#call(this.main, words, (event) => {
      if (event.kind !== 'completion') return
      if (event.outcome !== 'granted' || lock.backup === undefined) this.#onEnd(lock, event)
      else lock.afterBackup = () => this.#onEnd(lock, event)
    })
  }

  #onEnd(lock: ProgramLock, event: Completion): void {
    Object.assign(lock, { wanted: undefined, isCancelled: false, isQueued: false })
    if (event.outcome === 'granted') this.#take(lock, event)
    else if (lock.mode === undefined) this.locks.delete(lock.number)
    else if (event.mode !== lock.mode || event.token !== undefined) this.#take(lock, event)
    else lock.range = event.range
  }

  #take(lock: ProgramLock, grant: Completion | Inherited): void {
    this.#town.onGrant(lock, grant)
    const { mode, range, token } = grant
    Object.assign(lock, { at: this.main, mode, range, token, wanted: undefined })
  }

  below(lock: ProgramLock): readonly ProgramLock[] {
    return [...this.locks.values()].filter(({ parent }) => parent === lock)
  }

  convert(lock: ProgramLock, mode: LockMode, range = lock.range): void {
    const isDown = classOf(lock.mode ?? 'NL', mode) === 'down' && isInside(range, lock.range)
    const value = this.#write(lock, mode, isDown)
    lock.wanted = { mode, range }
    const terms = {
      mode,
      ...(range && { range }),
      noQueue: false,
      queueFair: false,
      useValue: true,
      ...value,
    }
    this.#ask(lock, { kind: 'convert', lock: lock.number, ...terms })
  }

  cancel(lock: ProgramLock): void {
    lock.isCancelled = true
    this.#call(this.main, { kind: 'cancel', lock: lock.number })
  }

  unlock(lock: ProgramLock): void {
    const value = lock.request.useValue ? this.#write(lock, 'NL', true) : undefined
    this.locks.delete(lock.number)
    this.#call(this.main, { kind: 'unlock', lock: lock.number, ...value })
  }

  #write(lock: ProgramLock, to: LockMode, isCertain: boolean): { value: Uint8Array } | undefined {
    if (valueCell(lock.mode ?? 'none', to) !== 'W') return undefined
    const text = `v${this.main.number}.${this.main.calls}`
    this.#town.onWrite(lock, text, isCertain)
    return { value: bytesOf(text) }
  }

  // --- backups ----------------------------------------------------------------------------------

  #openSession(): Session | undefined {
    const { weather } = this.#town
    const process = weather.drawHost()
    if (process === undefined) return undefined
    const session = ticketed(weather.world, process.id)
    this.open.set(session, new Map())
    return session
  }

  /** Asks for backups of all locks that are at rest or queued, parents first. */
  backUp(): void {
    this.second ??= this.#openSession()
    const { second } = this
    if (!this.isAlive(second)) return
    const locks: ProgramLock[] = []
    for (const lock of this.locks.values()) {
      const { parent, mode, wanted, backup, isQueued, isCancelled } = lock
      if (wanted !== undefined && (!isQueued || isCancelled)) continue
      if ((lock.afterBackup ?? parent?.afterBackup) !== undefined) continue
      const isAboveKept = parent === undefined || parent.backup === 'held' || locks.includes(parent)
      if (mode !== undefined && backup === undefined && isAboveKept) locks.push(lock)
    }
    if (locks.length === 0) return
    for (const lock of locks) Object.assign(lock, { backup: 'asked', askedWith: locks })
    const words = { ...continuing(this.main), locks: locks.map(({ number }) => number) }
    this.#call(second, words, () => {
      for (const lock of locks)
        if (lock.backup === 'asked' && lock.askedWith === locks) lock.backup = undefined
    })
  }

  dropBackup(lock: ProgramLock): void {
    if (lock.backup !== 'held' || !this.isAlive(this.second)) return
    lock.backup = 'dropping'
    this.#call(this.second, { kind: 'unlock', lock: lock.number }, () => {
      if (lock.backup === 'dropping') lock.backup = undefined
    })
  }

  #onWait(session: Session, event: Extract<EngineEvent, { kind: 'blocking' | 'queued' }>): void {
    const lock = this.locks.get(event.lock)
    if (lock?.wanted === undefined) return
    if (event.kind === 'queued') lock.isQueued = true
    else if (session === this.second) lock.afterBackup ??= () => undefined
  }

  /** Takes the next step towards the end of a backup that a conversion waits for. */
  #makeWay(lock: ProgramLock): void {
    const { afterBackup } = lock
    if (afterBackup === undefined) return
    const backed = [...this.below(lock), lock].find(({ backup }) => backup !== undefined)
    if (backed !== undefined) this.dropBackup(backed)
    else if (this.isAlive(this.main)) {
      lock.afterBackup = undefined
      afterBackup()
    }
  }

  /** The backup may have the outcome of a conversion whose grant the program has not heard. */
  #useBackup(lock: ProgramLock): void {
    const { backedAs } = lock
    lock.at = this.main
    if (backedAs !== undefined && !isSameClaim(lock, backedAs)) this.#take(lock, backedAs)
  }

  /** The second session stays at its node for a while, with backups that the program no longer counts on. */
  forgetSecond(): void {
    if (this.second === undefined) return
    this.#town.weather.trace.push(`s${this.main.number} forgets s${this.second.number}`)
    this.open.delete(this.second)
    this.second = undefined
    for (const lock of this.locks.values()) lock.backup = undefined
  }

  // --- moves ------------------------------------------------------------------------------------

  /** The connection of the main session breaks. The second session continues it, or a new one does. */
  move(): void {
    if (!this.isAlive(this.second)) this.forgetSecond()
    const heir = this.second ?? this.#openSession()
    if (heir === undefined) return
    const { main: session } = this
    const goesFirst = this.#hadBackups || this.#repeated.size > 0
    const isFreed = this.#town.ended.has(session)
    // The trust in older sessions ends with the trust in their heir.
    const older = this.formers.filter((one) => !isFreed && !one.isFreed)
    this.formers = [{ session, goesFirst, isFreed, state: 'unasked' }, ...older]
    for (const former of older) former.state = 'unasked'
    this.#hadBackups = heir === this.second
    this.open.delete(session)
    this.main = heir
    this.second = undefined
    for (const lock of [...this.locks.values()]) {
      if (lock.backup === 'held') this.#useBackup(lock)
      Object.assign(lock, { backup: undefined, afterBackup: undefined, isQueued: false })
      lock.isFresh = lock.mode !== undefined
      if (lock.isFresh && isFreed && lock.at !== heir) this.locks.delete(lock.number)
    }
    for (const lock of [...this.locks.values()]) if (!lock.isFresh) this.#requestAgain(lock)
    this.#askFormers()
    this.react()
  }

  #requestAgain(lock: ProgramLock): void {
    const { kind, persistent } = lock.request
    if (lock.isCancelled || lock.parent !== undefined || kind === 'adopt' || persistent) {
      this.locks.delete(lock.number)
      return
    }
    this.#town.weather.mark('requested again')
    this.#repeated.add(lock)
    lock.at = this.main
    this.#ask(lock, lock.request)
  }

  #askFormers(): void {
    for (const former of this.formers) {
      if (former.state === 'unasked') {
        former.state = 'asked'
        this.#call(this.main, continuing(former.session), (event) => {
          former.state = event.kind === 'continued' && event.isKnown ? 'known' : 'unknown'
          this.#due.push(() => this.#askFormers())
        })
      }
      if (former.state === 'asked' && former.goesFirst) return
    }
    if (this.formers.length > 0 && this.formers.every(isAnswered)) this.#endMove()
  }

  /** The engine takes no call while it gives out events. So the program reacts in the next step. */
  readonly #due: (() => void)[] = []

  react(): void {
    while (this.#due.length > 0) this.#due.shift()?.()
    for (const lock of this.locks.values()) this.#makeWay(lock)
  }

  #onInherited(session: Session, event: Inherited): void {
    const lock = this.locks.get(event.lock)
    if (session === this.second && lock?.backup === 'asked') {
      checkSame(lock, event)
      if (isSameClaim(lock, event)) this.#town.onGrant(lock, event)
      this.#town.weather.mark(lock.wanted === undefined ? 'backups' : 'backups in a queue')
      Object.assign(lock, { backup: 'held', backedAs: event })
    } else if (session === this.main && lock !== undefined && this.#awaits(lock)) {
      checkSame(lock, event)
      this.#town.weather.mark('inherited')
      this.#take(lock, event)
    } else if (lock?.at === session) throw new Error(`lock ${event.lock} is inherited twice`)
    else this.#due.push(() => this.#giveUp(session, [event.lock]))
  }

  /** After the answer of its session, a repeated request can only come as the older lock of that number. */
  #awaits(lock: ProgramLock): boolean {
    const former = this.formers.find(({ session }) => session === lock.at)
    return former !== undefined && !(isAnswered(former) && this.#repeated.has(lock))
  }

  #endMove(): void {
    const { weather } = this.#town
    const isSound = (session: Session): boolean =>
      this.isAlive(session) && weather.isSound(session.process)
    const isWhole = this.formers.every(
      ({ session, state }) => state === 'known' && isSound(session),
    )
    for (const lock of [...this.locks.values()]) {
      const { isFresh, wanted, at } = lock
      lock.isFresh = false
      if (isFresh && wanted && at === this.main) this.convert(lock, wanted.mode, wanted.range)
      if (at === this.main) continue
      if (isWhole && isSound(this.main))
        throw new Error(`a lock is lost in a move: ${lock.number} of s${lock.at.number}`)
      this.locks.delete(lock.number)
    }
    weather.mark(this.formers.length > 1 ? 'moves over several sessions' : 'moves')
    this.formers = []
    this.#repeated.clear()
    this.#giveUp(this.main, [])
  }
}

function isAnswered({ state }: Former): boolean {
  return state === 'known' || state === 'unknown'
}

function continuing({ process, number }: Session): Extract<Words, { kind: 'continue' }> {
  return { kind: 'continue', session: `n${process.id}/${number}`, ticket: TICKET }
}
