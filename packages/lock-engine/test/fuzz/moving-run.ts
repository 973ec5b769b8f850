/**
 * A random life in which programs move between sessions and hold backups. Programs never trust conflicting locks, tokens
 * rise, a valid value is the last one, and a lock is lost only with one of its sessions.
 */
import type { LockMode } from '../../src/messages.ts'
import { mayShare } from '../harness/specification.ts'
import { ticketed } from '../harness/tickets.ts'
import { type Session, textOf } from '../harness/world.ts'
import type { Kind } from './calls.ts'
import { checkMasters } from './held.ts'
import type { LifeOptions } from './life.ts'
import { Program, type ProgramLock, type Town } from './program.ts'
import { Weather } from './weather.ts'

const modes: readonly LockMode[] = ['NL', 'PR', 'EX']

export class MovingRun implements Town {
  readonly weather: Weather
  readonly ended = new Set<Session>()
  readonly #programs: Program[] = []
  readonly #kinds: readonly Kind[]
  /** By resource: the highest token, and the texts that a reader may get as valid. */
  readonly #tokens = new Map<string, bigint>()
  readonly #values = new Map<string, readonly string[]>()

  constructor(options: LifeOptions) {
    this.#kinds = options.kinds ?? []
    this.weather = new Weather(options, {
      call: () => this.#act(),
      open: () => this.#act(),
      close: () => this.#disturb(),
      look: () => this.#look(),
      onLeave: () => undefined,
      onHalt: () => undefined,
      onEvent: (_process, number, event) => {
        const session = this.weather.world.sessions[number - 1] as Session
        for (const program of this.#programs) program.onEvent(session, event)
      },
    })
    for (let node = 1; node <= options.nodes; node += 1)
      this.#programs.push(new Program(this, ticketed(this.weather.world, node)))
  }

  // --- checks -----------------------------------------------------------------------------------

  #trusted(): readonly ProgramLock[] {
    return this.#programs.flatMap((program) =>
      [...program.locks.values()].filter((lock) => program.trusts(lock)),
    )
  }

  onGrant(lock: ProgramLock, grant: Parameters<Town['onGrant']>[1]): void {
    const { path } = lock
    const { mode = 'NL', token, value } = grant
    const trusted = this.#trusted().filter((one) => one.path === path)
    const other = trusted.find((one) => one !== lock && !mayShare(one.mode ?? 'NL', mode))
    if (other !== undefined)
      throw new Error(
        `both are trusted: ${path} in ${mode}, and in ${other.mode} of s${other.at.number}`,
      )
    const texts = this.#values.get(path) ?? ['']
    // The value may have ended with the last lock.
    if (trusted.length === 0) this.#values.set(path, [...texts, ''])
    if (token !== undefined && token !== lock.token) {
      if (token <= (this.#tokens.get(path) ?? 0n)) throw new Error(`a token goes back: ${token}`)
      this.#tokens.set(path, token)
    }
    const isRead =
      grant.kind === 'completion' && mode !== 'NL' && lock.mode !== mode && lock.mode !== 'EX'
    if (!isRead || value?.valid !== true) return
    const text = textOf(value.bytes) ?? ''
    this.weather.mark('valid values')
    if (!(this.#values.get(path) ?? texts).includes(text))
      throw new Error(`an old value is valid: "${text}" on ${path} after ${texts[0]}`)
  }

  onWrite({ path }: ProgramLock, text: string): void {
    this.#values.set(path, [text])
  }

  #look(): void {
    for (const program of this.#programs) program.react()
    checkMasters(this.weather.members())
  }

  // --- steps ------------------------------------------------------------------------------------

  #act(): void {
    const { random } = this.weather
    const program = random.pick(this.#programs)
    program.react()
    if (!program.isAlive(program.main)) program.move()
    if (program.formers.length > 0 || !program.isAlive(program.main)) return
    if (!program.isAlive(program.second)) program.forgetSecond()
    const locks = [...program.locks.values()]
    if (locks.length === 0 || (locks.length < 3 && random.chance(1, 3))) this.#request(program)
    else if (random.chance(1, 3)) program.backUp()
    else this.#change(program, random.pick(locks), random.chance(1, 2))
  }

  #request(program: Program): void {
    const { random, resources } = this.weather
    const roots = [...program.locks.values()].filter(
      ({ mode, parent }) => mode !== undefined && !parent,
    )
    const isBelow = this.#kinds.includes('trees') && roots.length > 0 && random.chance(1, 2)
    const useValue = !this.#kinds.includes('plain') || random.chance(1, 4)
    const terms = {
      mode: random.pick(modes),
      noQueue: random.chance(1, 8),
      useValue,
      notify: false,
      alone: true,
    }
    if (isBelow) program.request('a', terms, random.pick(roots))
    else program.request(random.pick(resources), terms)
  }

  /** Takes the next step towards an unlock or a conversion. The backups go first, children before parents. */
  #change(program: Program, lock: ProgramLock, converts: boolean): void {
    const below = program.below(lock)
    const backed = [...below, lock].find(({ backup }) => backup !== undefined)
    if (backed !== undefined) program.dropBackup(backed)
    else if (lock.wanted !== undefined) {
      if (converts && lock.isCancelled !== true) program.cancel(lock)
    } else if (converts)
      program.convert(lock, this.weather.random.pick(modes.filter((mode) => mode !== lock.mode)))
    else if (below.length === 0) program.unlock(lock)
  }

  /** A connection breaks, or a node ends a session. */
  #disturb(): void {
    const { random } = this.weather
    const program = random.pick(this.#programs)
    program.react()
    const draw = random.below(12)
    if (draw < 4) program.move()
    else if (draw < 5) program.forgetSecond()
    else if (draw < 6)
      this.#close(
        random.pick([
          ...program.open.keys(),
          ...program.formers.slice(-1).map(({ session }) => session),
        ]),
      )
    else this.#closeForgotten()
  }

  #close(session: Session): void {
    if (this.ended.has(session)) return
    this.weather.trace.push(`close s${session.number}`)
    this.ended.add(session)
    this.weather.world.close(session)
  }

  #closeForgotten(): void {
    const used = this.#programs.flatMap(({ open, formers }) => [
      ...open.keys(),
      ...formers.map(({ session }) => session),
    ])
    for (const session of this.weather.world.sessions)
      if (!used.includes(session)) this.#close(session)
  }

  // --- the end ----------------------------------------------------------------------------------

  heal(): void {
    const { weather } = this
    weather.agreeForGood()
    for (let round = 0; round < 60 && this.#unfinished().length > 0; round += 1) {
      for (const program of this.#programs) this.#finish(program, round > 5)
      this.#closeForgotten()
      weather.world.cluster.pass(100)
      this.#look()
      this.#checkMastered()
    }
    if (this.#unfinished().length > 0)
      throw new Error(`calls never end: ${this.#unfinished().join(', ')}`)
    for (const session of weather.world.sessions) this.#close(session)
    weather.checkEmpty()
  }

  #finish(program: Program, unlocks: boolean): void {
    if (!program.isAlive(program.second)) program.forgetSecond()
    if (!program.isAlive(program.main)) program.move()
    if (!unlocks || program.formers.length > 0) return
    for (const lock of [...program.locks.values()]) this.#change(program, lock, false)
  }

  #unfinished(): readonly string[] {
    return this.#programs.flatMap(({ open, locks, main }) => [
      ...[...open].flatMap(([{ number }, calls]) =>
        [...calls.keys()].map((call) => `call ${call} of s${number}`),
      ),
      ...[...locks.keys()].map((lock) => `lock ${lock} of s${main.number}`),
    ])
  }

  /** Call this when no message is in flight. A master has each lock that a program trusts. */
  #checkMastered(): void {
    const copies = this.weather
      .ups()
      .flatMap(({ engine }) => engine.locks(1_000, { withUnlisted: true }))
    for (const { open, locks, formers, main } of this.#programs) {
      if (formers.length > 0 || main.process.state === 'halted' || this.ended.has(main)) continue
      for (const { number, mode, at } of locks.values()) {
        const isThere = copies.some(
          ({ session, lock, granted }) =>
            session === String(at.number) && lock === number && granted === mode,
        )
        if (!isThere && open.get(main)?.size === 0)
          throw new Error(`no master has a lock: ${number} of s${at.number}`)
      }
    }
  }
}
