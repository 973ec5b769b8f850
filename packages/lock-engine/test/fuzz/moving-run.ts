/**
 * A random life in which programs move between sessions and hold backups. Programs never trust conflicting locks, tokens
 * rise, a valid value is the last one, and a lock is lost only with one of its sessions.
 */
import type { LockMode } from '../../src/model/messages.ts'
import { modes, valueCell } from '../harness/specification.ts'
import { ticketed } from '../harness/tickets.ts'
import { type Session, textOf } from '../harness/world.ts'
import { type Kind, ranges } from './calls.ts'
import { type Claim, common, conflicts, weaker } from './claims.ts'
import { checkMasters } from './held.ts'
import type { LifeOptions } from './life.ts'
import { Program, type Town } from './program.ts'
import type { ProgramLock } from './program-lock.ts'
import { TokenStory } from './tokens.ts'
import { Weather } from './weather.ts'

export class MovingRun implements Town {
  readonly weather: Weather
  readonly ended = new Set<Session>()
  readonly #programs: Program[] = []
  readonly #kinds: readonly Kind[]
  /** By resource: the tokens, and the texts that a reader may get as valid. */
  readonly #tokens = new Map<string, TokenStory>()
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
    const { mode = 'NL', range, token, value } = grant
    const claim = { mode, range, owner: lock.request.owner }
    const trusted = this.#trusted().filter((one) => one.path === path)
    const other = trusted.find((one) => one !== lock && conflicts(relied(one), claim))
    if (other !== undefined)
      throw new Error(
        `both are trusted: ${path} in ${mode}, and in ${other.mode} of s${other.at.number}`,
      )
    const texts = this.#values.get(path) ?? ['']
    // The value may have ended with the last lock.
    if (trusted.length === 0) this.#values.set(path, [...texts, ''])
    if (token !== lock.token) this.#checkToken(path, token, claim)
    else this.#tokens.get(path)?.checkKept(token, claim)
    const hasWriters = mode === 'NL' || mode === 'CR' || !hasAll(claim)
    const isRead =
      grant.kind === 'completion' && !hasWriters && valueCell(lock.mode ?? 'none', mode) === 'R'
    if (!isRead || value?.valid !== true) return
    const text = textOf(value.bytes) ?? ''
    this.weather.mark('valid values')
    if (!(this.#values.get(path) ?? texts).includes(text))
      throw new Error(`an old value is valid: "${text}" on ${path} after ${texts[0]}`)
  }

  #checkToken(path: string, token: bigint | undefined, claim: Claim): void {
    if (token === undefined) return
    const story = this.#tokens.get(path) ?? new TokenStory()
    const fault = story.faultOf(token, claim, 0n)
    if (fault !== undefined) throw new Error(fault)
    story.add(token, claim)
    this.#tokens.set(path, story)
  }

  onWrite(
    { path, range, request: { owner } }: ProgramLock,
    text: string,
    isCertain: boolean,
  ): void {
    const isLast = isCertain && hasAll({ range, owner })
    this.#values.set(path, [text, ...(isLast ? [] : (this.#values.get(path) ?? ['']))])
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
    if (!program.isAlive(program.main)) return
    if (!program.isAlive(program.second)) program.forgetSecond()
    const locks = [...program.locks.values()].filter(({ isFresh }) => isFresh !== true)
    const { size } = program.locks
    if (size === 0 || (size < 3 && random.chance(1, 3))) this.#request(program, locks)
    else if (program.formers.length === 0 && random.chance(1, 3)) program.backUp()
    else if (locks.length > 0) this.#change(program, random.pick(locks), random.chance(1, 2))
  }

  #does(kind: Kind, of = 2): boolean {
    return this.#kinds.includes(kind) && this.weather.random.chance(1, of)
  }

  #modes(): readonly LockMode[] {
    return this.#does('conversions') ? modes : ['NL', 'PR', 'EX']
  }

  #request(program: Program, locks: readonly ProgramLock[]): void {
    const { random, resources } = this.weather
    const roots = locks.filter(({ mode, parent }) => mode !== undefined && !parent)
    const parent = roots.length > 0 && this.#does('trees') ? random.pick(roots) : undefined
    const drawn = this.#does('owners') ? random.pick(['one', 'other']) : undefined
    const owner = parent === undefined ? drawn : parent.request.owner
    const terms = {
      lock: program.nextNumber,
      resource: { space: 'test', name: parent === undefined ? random.pick(resources) : 'a' },
      mode: random.pick(this.#modes()),
      useValue: !this.#kinds.includes('plain') || random.chance(1, 4),
      notify: false,
      ...(owner === undefined ? { alone: true } : { owner }),
      ...(parent && { parent: parent.number }),
      ...(this.#does('orphans') && { persistent: true }),
    }
    const range = this.#does('ranges') && { range: random.pick(ranges) }
    // An adoption without an owner may take an orphan that has one.
    const mayAdopt = owner !== undefined || !this.#kinds.includes('owners')
    if (mayAdopt && this.#does('orphans', 3)) program.request({ kind: 'adopt', ...terms }, parent)
    else
      program.request({ kind: 'request', ...terms, ...range, noQueue: random.chance(1, 8) }, parent)
  }

  /** Takes the next step towards an unlock or a conversion. The backups go first, children before parents. */
  #change(program: Program, lock: ProgramLock, converts: boolean): void {
    const { random } = this.weather
    const below = program.below(lock)
    const backed = [...below, lock].find(({ backup }) => backup !== undefined)
    // A conversion that the program does not cancel has to end by itself.
    if (lock.wanted !== undefined && !converts) return
    if (backed !== undefined) program.dropBackup(backed)
    else if (lock.wanted !== undefined) {
      if (lock.isCancelled !== true) program.cancel(lock)
    } else if (converts) {
      const mode = random.pick(this.#modes().filter((one) => one !== lock.mode))
      program.convert(lock, mode, this.#does('ranges') ? random.pick(ranges) : undefined)
    } else if (below.length === 0) program.unlock(lock)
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
      if (round > 5) this.#purge()
      weather.world.cluster.pass(100)
      this.#look()
      this.#checkMastered()
    }
    if (this.#unfinished().length > 0)
      throw new Error(`calls never end: ${this.#unfinished().join(', ')}`)
    for (const session of weather.world.sessions) this.#close(session)
    weather.world.cluster.pass(100)
    this.#purge()
    weather.checkEmpty()
  }

  #purge(): void {
    if (!this.#kinds.includes('orphans')) return
    const { world } = this.weather
    const janitor = world.session(this.weather.ups()[0]?.id ?? 1)
    world.call(janitor, { kind: 'purge' })
    world.cluster.settle()
    this.#close(janitor)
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
      for (const { number, mode, at, wanted } of locks.values()) {
        const isThere = copies.some(
          ({ session, lock, granted }) =>
            session === String(at.number) && lock === number && granted === mode,
        )
        if (!isThere && wanted === undefined && open.get(main)?.size === 0)
          throw new Error(`no master has a lock: ${number} of s${at.number}`)
      }
    }
  }
}

/** While a lock converts, its program relies only on what the old claim and the new one have in common. */
function relied({ mode = 'NL', range, wanted, request: { owner } }: ProgramLock): Claim {
  const both = wanted === undefined ? range : common(range, wanted.range)
  if (both === 'nothing') return { mode: 'NL', range, owner }
  return { mode: weaker(mode, wanted?.mode ?? mode), range: both, owner }
}

function hasAll({ range, owner }: Omit<Claim, 'mode'>): boolean {
  return range === undefined && owner === undefined
}
