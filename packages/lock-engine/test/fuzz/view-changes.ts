/** A random life in which sessions make calls of all kinds. At the end everything heals, and nothing may be left over. */
import type { Random } from '@holdfast/primitives/internal'
import type { HeldReport } from '../../src/inspect/reports.ts'
import type { LockCall } from '../../src/internal.ts'
import type { Process } from '../harness/cluster.ts'
import { modes } from '../harness/specification.ts'
import { bytesOf, type Completion, type Session, type World } from '../harness/world.ts'
import { byHash, Calls, type Kind } from './calls.ts'
import { Guarantees, type NewLockCall } from './guarantees.ts'
import { checkHeld, checkMasters, leftBehind } from './held.ts'
import type { KnownLock } from './known-lock.ts'
import { inWords, type LifeOptions, marksOf } from './life.ts'
import { aboveOf, depthOf } from './names.ts'
import { QueueOrder } from './queue-order.ts'
import { Weather } from './weather.ts'

export class Run {
  readonly weather: Weather
  readonly #hasSlowLinks: boolean
  readonly #world: World
  readonly #promises = new Guarantees()
  readonly #kinds: readonly Kind[]
  readonly #order = new QueueOrder()
  /** Calls that have not ended, by session and call. */
  readonly #open = new Map<string, string>()

  constructor(options: LifeOptions) {
    this.#hasSlowLinks = options.slowLinks === true
    this.#kinds = options.kinds ?? []
    this.weather = new Weather(options, {
      call: () => this.#callSomething(),
      open: () => this.#openSession(),
      close: () => this.#closeSession(),
      look: () => this.#look(),
      onLeave: (process) => {
        for (const session of this.#sessionsOn(process)) this.#close(session)
      },
      onHalt: (process, hasLeft) => {
        this.#promises.onHalt(process, hasLeft)
        for (const session of this.#sessionsOn(process)) this.#forget(session)
      },
      onEvent: (_process, session, event) => {
        if (event.kind === 'completion') this.#onCompletion(session, event)
      },
      onDeliver: (from, to, parcel) => this.#order.onDeliver(from, to, parcel),
    })
    this.#world = this.weather.world
    for (let count = 0; count < 2 * options.nodes; count += 1) this.#openSession()
  }

  get #random(): Random {
    return this.weather.random
  }

  #sessionsOn(process: Process): readonly Session[] {
    return this.#world.sessions.filter((session) => session.process === process)
  }

  #onCompletion(number: number, event: Completion): void {
    this.#open.delete(`${number}/${event.call}`)
    const known = this.#promises.locks.get(`${number}/${event.lock}`)
    for (const mark of marksOf(event, known)) this.weather.mark(mark)
    this.weather.trace.push(`    s${number} ${inWords({ ...event, kind: undefined })}`)
    const isRight = event.code === 'quota' || event.reason === 'the lock is being cancelled already'
    if (event.outcome === 'refused' && !isRight) throw new Error(`refused: ${event.reason}`)
    this.#promises.onCompletion(number, event, this.#world.cluster.now)
  }

  /** Checks the held locks of all nodes, and the order of queued calls. */
  #look(): void {
    checkHeld(this.weather.members())
    if (this.#hasSlowLinks) checkMasters(this.weather.members())
    for (const process of this.weather.ups()) if (process.open) this.#order.look(process)
  }

  /** Everybody who lives agrees again; then every lock is given up, and nothing may be left. */
  heal(): void {
    this.weather.agreeForGood()
    checkMasters(this.weather.ups())
    this.#look()
    this.#promises.findUnheardOrphans()
    this.#promises.checkWaiters()
    this.#adoptAll()
    for (let round = 0; this.#open.size > 0 || this.#held().length > 0; round += 1) {
      if (round > 500) throw new Error(`a lost waiter: ${[...this.#open.values()].join('; ')}`)
      this.#unlockAll()
      // Calls that are no concern of the deadlock search may wait for each other for ever.
      if (round === 50 && this.#kinds.includes('flags')) this.#cancelAll()
      this.#world.cluster.pass(100)
    }
    for (const session of this.#world.sessions) this.#close(session)
    this.weather.checkEmpty()
    this.weather.mark('places compared', this.#order.compared)
    this.weather.mark('valid values', this.#promises.reported.valid)
    this.weather.mark('values not valid', this.#promises.reported.notValid)
  }

  #held(): readonly KnownLock[] {
    return [...this.#promises.locks.values()].filter(
      (lock) => this.#promises.isHeld(lock) && !lock.orphan,
    )
  }

  #unlockAll(): void {
    const held = this.#held()
    const parents = new Set(held.map(({ parent }) => parent))
    for (const lock of held) if (!lock.pending && !parents.has(lock)) this.#unlock(lock)
  }

  #cancelAll(): void {
    for (const lock of this.#held()) {
      if (lock.pending) this.#cancel(this.#world.sessions[lock.session - 1] as Session, lock)
    }
  }

  /** All that was left behind is there, once, and nothing else is. */
  #adoptAll(): void {
    const left = leftBehind(this.weather.members(), this.#promises)
    const session = this.#openSession()
    if (session === undefined) return
    for (const report of left) {
      this.#adoptHealed(session, report, 'granted')
      this.weather.mark('left behind at the end')
    }
    for (const report of left) this.#adoptHealed(session, report, 'not-found')
    if (left.length > 0) this.#promises.checkWaiters()
  }

  /** Locks above it are asked for as they are needed. */
  #adoptHealed(session: Session, report: HeldReport, outcome: 'granted' | 'not-found'): void {
    const { path = [], name } = report.resource
    const { owner, granted: mode = 'NL' } = report
    const own = owner === undefined ? {} : { owner }
    let below = {}
    for (const above of path) {
      const call = this.#number(session)
      const named = { call, lock: call, resource: { space: 'test', name: above }, ...own, ...below }
      const asked = { mode: 'NL', expedite: true, noQueue: false, useValue: false } as const
      this.#askFor(session, { kind: 'request', ...named, ...asked, notify: false })
      below = { parent: call }
      this.#world.cluster.settle()
    }
    const call = this.#number(session)
    const named = { call, lock: call, resource: { space: 'test', name }, ...own, ...below }
    this.#askFor(session, { kind: 'adopt', ...named, mode, useValue: true, notify: false })
    this.#world.cluster.settle()
    const end = session.completions.get(call)?.outcome
    if (end === outcome || (end === 'denied' && outcome === 'not-found')) return
    throw new Error(`adopting an orphan in ${mode} ends ${end}, not ${outcome}`)
  }

  // Sessions

  #openSession(): Session | undefined {
    const process = this.weather.drawHost()
    if (process === undefined) return undefined
    const session = this.#world.session(process.id)
    this.weather.trace.push(`session s${session.number} on ${process.id}.${process.serial}`)
    if (this.#kinds.includes('hash') && this.#random.chance(1, 2)) this.#world.call(session, byHash)
    return session
  }

  #closeSession(): void {
    const open = this.#world.sessions.filter(({ closed }) => !closed)
    if (open.length > 0) this.#close(this.#random.pick(open))
  }

  #close(session: Session): void {
    if (session.closed) return
    this.weather.trace.push(`close s${session.number}`)
    this.#order.excludeSession(session.number, this.#promises.locks.values())
    this.#promises.onClose(session.number)
    this.#forget(session)
    this.#world.close(session)
  }

  #forget(session: Session): void {
    session.closed = true
    for (const key of [...this.#open.keys()]) {
      if (key.startsWith(`${session.number}/`)) this.#open.delete(key)
    }
  }

  // Calls

  #callSomething(): void {
    const open = this.#world.sessions.filter(({ closed }) => !closed)
    if (open.length === 0) return
    const session = this.#random.pick(open)
    if (this.#kinds.includes('orphans') && this.#random.chance(1, 15)) {
      this.#close(session)
      this.#openSession()
      return
    }
    const locks = [...this.#promises.locks.values()].filter(
      (lock) => lock.session === session.number && !lock.isGone && !lock.isBeingUnlocked,
    )
    if (locks.length === 0 || (locks.length < this.#many() && this.#random.chance(1, 3))) {
      this.#newLock(session, locks)
      return
    }
    const lock = this.#random.pick(locks)
    const draw = this.#calls().drawNext(lock)
    const hasBelow = this.#promises.atOrBelow(lock).length > 1
    if ((lock.pending || hasBelow) && draw < 4) this.#cancel(session, lock)
    else if (draw < 5) this.#unlock(lock)
    else if (lock.mode !== undefined && !lock.pending) this.#convert(session, lock)
  }

  #many(): number {
    return this.#kinds.includes('trees') ? 7 : 4
  }

  #newLock(session: Session, locks: readonly KnownLock[]): void {
    const isTree = this.#kinds.includes('trees')
    const granted = locks.filter(
      ({ mode, resource }) => mode !== undefined && depthOf(resource) < 3,
    )
    const isBelow = isTree && granted.length > 0 && this.#random.chance(3, 4)
    const parent = isBelow ? this.#random.pick(granted) : undefined
    const name = this.#random.pick(parent === undefined ? this.weather.resources : ['a'])
    if (this.#kinds.includes('orphans') && this.#random.chance(1, 3)) {
      this.#adopt(session, name, parent)
      return
    }
    const call = this.#calls().request(this.#number(session), name, parent)
    if (parent !== undefined) this.weather.mark('asked for below another')
    if (call.owner !== undefined) this.weather.mark('asked for with an owner')
    this.#askFor(session, call)
  }

  /** Something that was left behind, as a rule. */
  #adopt(session: Session, otherwise: string, parent: KnownLock | undefined): void {
    const left = this.#promises.orphans.filter(
      ({ resource }) => aboveOf(resource) === (parent?.resource ?? ''),
    )
    const orphan =
      left.length > 0 && this.#random.chance(5, 6) ? this.#random.pick(left) : undefined
    const name = orphan?.resource.split('/').at(-1) ?? otherwise
    const owner = parent === undefined && this.#random.chance(1, 2) ? orphan?.owner : parent?.owner
    const call = this.#number(session)
    this.weather.mark('asked to adopt')
    this.#askFor(session, {
      kind: 'adopt',
      call,
      lock: call,
      resource: { space: 'test', name },
      mode: orphan?.mode ?? this.#random.pick(modes),
      useValue: this.#random.chance(2, 3),
      notify: this.#random.chance(1, 2),
      persistent: this.#random.chance(1, 2),
      ...(parent === undefined ? {} : { parent: parent.lock }),
      ...(owner === undefined ? {} : { owner }),
    })
  }

  #askFor(session: Session, call: NewLockCall): void {
    if ('timeoutMs' in call) this.#order.exclude(session.process, session.number, call.lock)
    this.#promises.onNewLock(session.process, session.number, call, this.#world.cluster.now)
    this.#make(session, call)
  }

  #convert(session: Session, lock: KnownLock): void {
    const call = this.#calls().convert(this.#number(session), lock, this.#bytes(session))
    this.#promises.onConvert(session.number, call, this.#world.cluster.now)
    this.#make(session, call)
  }

  #cancel(session: Session, { lock }: KnownLock): void {
    const call = this.#number(session)
    const subtree = this.#kinds.includes('trees') && this.#random.chance(2, 3)
    if (subtree) this.#promises.onCancelSubtree(session.number, call, lock)
    else this.#promises.onCancel(session.number, lock)
    this.#order.excludeSession(session.number, this.#promises.locks.values())
    this.#make(session, { kind: 'cancel', call, lock, ...(subtree ? { subtree } : {}) })
  }

  #unlock(lock: KnownLock): void {
    const session = this.#world.sessions[lock.session - 1] as Session
    const { mode, pending } = lock
    const call = this.#number(session)
    const hasBelow = this.#promises
      .atOrBelow(lock)
      .some((one) => one !== lock && !one.isBeingUnlocked)
    const isTree = hasBelow || (this.#kinds.includes('trees') && this.#random.chance(1, 6))
    const subtree = this.#random.chance(2, 3) ? 'with' : 'below'
    const draw = this.#random.below(this.#kinds.includes('plain') ? 30 : 6)
    const ends = [mode, ...(pending?.demote === true ? ['NL'] : (pending?.modes ?? []))]
    const isWriter = ends.every((end) => end === 'PW' || end === 'EX') && !isTree
    const value = isWriter && draw < 4 ? { value: this.#bytes(session) } : {}
    const mark = isWriter && draw === 4 ? { invalidate: true } : {}
    const asked = { ...value, ...mark, ...(isTree ? ({ subtree } as const) : {}) }
    const unlock = { kind: 'unlock', call, lock: lock.lock, ...asked } as const
    this.#order.excludeAll(this.#promises.atOrBelow(lock))
    this.#promises.onUnlock(session.number, unlock)
    this.#make(session, unlock)
  }

  #calls(): Calls {
    return new Calls(this.#random, this.#kinds)
  }

  #number(session: Session): number {
    session.calls += 1
    return session.calls
  }

  #make(session: Session, call: LockCall): void {
    const what = inWords(call)
    this.weather.trace.push(`s${session.number} on ${session.process.id}: ${what}`)
    this.#open.set(`${session.number}/${call.call}`, `s${session.number} ${what}`)
    this.#world.call(session, call)
  }

  #bytes(session: Session): Uint8Array {
    return bytesOf(`v${session.number}.${session.calls}`)
  }
}
