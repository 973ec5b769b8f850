/**
 * What happens to the cluster in a random life. Messages arrive in any order. Nodes die, are cut off, come back and leave.
 * Views are installed late, never become active, or are skipped by some nodes.
 */
import { createRandom, type NodeId } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { ClusterOptions, Process } from '../harness/cluster.ts'
import type { View } from '../harness/view-chain.ts'
import { World } from '../harness/world.ts'
import { inWords, type LifeOptions } from './life.ts'
import { drawMoves, hasHandedOver, weightOf } from './moves.ts'
import { SlowLinks } from './slow-links.ts'

/** The sessions of a life, and their checks. */
export interface Users
  extends Pick<ClusterOptions, 'onDeliver'>,
    Required<Pick<ClusterOptions, 'onEvent'>> {
  call(): void
  open(): void
  close(): void
  look(): void
  onLeave(process: Process): void
  onHalt(process: Process, hasLeft: boolean): void
}

export class Weather {
  readonly trace: string[] = []
  readonly marks = new Map<string, number>()
  random: Random
  readonly world: World
  readonly resources: readonly string[]
  readonly #users: Users
  readonly #seed: string
  readonly #isCalm: boolean
  readonly #isRestless: boolean
  readonly #isJammed: boolean
  readonly #slow: SlowLinks | undefined
  readonly #nodes: number
  /** By epoch: the serials of the processes that installed the view. */
  readonly #installed = new Map<number, Set<number>>()
  readonly #active = new Set<number>()
  readonly #leaving = new Set<number>()
  readonly #left = new Set<number>()
  /** Thrown out by a view: they live until they are halted, and are never taken in again. */
  readonly #evicted = new Set<number>()

  constructor(options: LifeOptions, users: Users) {
    const { seed, nodes, resources, repeats = false, tellsAll = false } = options
    const { idleMs = 50, portion = 1_000, locksMax = 1_000_000 } = options
    this.#users = users
    this.#isCalm = options.calm ?? false
    this.#isRestless = options.restless ?? false
    this.#isJammed = options.jammed ?? false
    this.#slow = options.slowLinks === true ? new SlowLinks() : undefined
    this.#seed = seed
    this.random = createRandom(seed)
    this.#nodes = nodes
    this.resources = Array.from({ length: resources }, (_, index) => `r${index}`)
    this.world = new World({
      nodes,
      start: false,
      seed,
      repeatsTransfers: repeats,
      limits: { idleMs, portion, locksMax },
      onEvent: users.onEvent,
      onDeliver: (from, to, parcel) => {
        users.onDeliver?.(from, to, parcel)
        if (tellsAll) this.trace.push(`    ${from.id} > ${to.id} ${inWords(parcel)}`)
      },
      onStep: ({ engine }) => engine.checkInvariants(),
    })
    const view = this.#propose(this.ups(), false)
    for (const process of this.ups()) this.#install(process, view)
    this.#tryActivate(view)
  }

  step(number: number): void {
    this.random = createRandom(`${this.#seed}/${number}`)
    this.world.cluster.random = this.random
    if (this.#candidates().length === 0) this.#boot()
    const draw = this.#isCalm && this.random.chance(2, 3) ? 0 : this.random.below(1000)
    if (this.#slow !== undefined && this.#isJammed) this.#actInJam(this.#slow, draw)
    else if (this.#slow !== undefined) this.#actSlowly(this.#slow, draw)
    else if (this.#isRestless && number % 40 > 29 && draw < 400) this.#changeViewAtOnce()
    else if (this.#isRestless && number % 40 < 2) this.world.cluster.settle()
    else this.#act(draw)
    if (number % 4 === 0) this.#users.look()
  }

  #actSlowly(slow: SlowLinks, draw: number): void {
    if (draw < 50) this.trace.push(slow.change(this.random, this.ups()))
    else if (draw < 170) this.#changeViewAtOnce()
    else if (draw < 370) this.#passTime()
    else if (draw < 520) {
      this.#users.close()
      this.#users.open()
    } else this.#act(400 + this.random.below(600))
    if (this.random.chance(1, 4)) return
    this.#activateSomething()
    this.world.cluster.settle(slow.isFast)
  }

  /** Views are rare, so that names change their masters within one view. Slow links deliver single messages. */
  #actInJam(slow: SlowLinks, draw: number): void {
    if (draw < 100) this.trace.push(slow.change(this.random, this.ups(), 8))
    else if (draw < 220) this.world.cluster.deliverOne((from, to) => !slow.isFast(from, to))
    else if (draw < 420) this.#passTime()
    else if (draw < 850) this.#users.call()
    else {
      this.#actSlowly(slow, this.random.below(1000))
      return
    }
    this.#activateSomething()
    this.world.cluster.settle(slow.isFast)
  }

  #act(draw: number): void {
    if (draw < 500) this.world.cluster.deliverOne(this.#slow?.isFast)
    else if (draw < 800) this.#users.call()
    else if (draw < 815) this.#users.open()
    else if (draw < 830) this.#users.close()
    else if (draw < 860) this.#passTime()
    else if (draw < 880) this.#proposeSomething()
    else if (draw < 950) this.#installSomething()
    else if (draw < 985) this.#activateSomething()
    else this.#disturb()
  }

  /** All nodes that live agree on one last view. */
  agreeForGood(): void {
    this.random = createRandom(`${this.#seed}/heal`)
    this.world.cluster.random = this.random
    this.trace.push('heal')
    for (const process of this.members()) {
      if (process.state === 'cut' || this.#evicted.has(process.serial)) this.#halt(process)
    }
    if (this.#candidates().every(({ serial }) => this.#leaving.has(serial))) this.#boot()
    const view = this.#propose(this.#candidates(), this.#knowsLast())
    for (const process of this.#candidates()) this.#install(process, view)
    for (const process of this.members()) if (process.view !== view) this.#halt(process)
    if (!this.#tryActivate(view)) throw new Error('the last view cannot become active')
    for (const process of this.ups()) this.world.cluster.activate(process)
    this.world.cluster.pass(1_000)
  }

  /** Call this when all sessions have ended. After a while no table may have a lock or a tree. */
  checkEmpty(): void {
    this.world.cluster.pass(120_000)
    for (const { engine, id } of this.ups()) {
      engine.checkInvariants()
      const tables = engine.describe()
      if (!engine.idle || tables.includes('\n'))
        throw new Error(`node ${id} is not idle: ${tables}`)
    }
    this.mark('healed')
  }

  /** A process for a new session, if the draw finds one. */
  drawHost(): Process | undefined {
    const able = this.members().filter(
      ({ serial, view }) => !this.#leaving.has(serial) && view !== undefined,
    )
    if (able.length === 0) return undefined
    const process = this.random.pick(able)
    return this.world.node(process.id) === process ? process : undefined
  }

  /** True for a process that runs, and that no view has thrown out. */
  isSound(process: Process): boolean {
    return process.state === 'up' && !this.#evicted.has(process.serial)
  }

  mark(name: string, count = 1): void {
    this.marks.set(name, (this.marks.get(name) ?? 0) + count)
  }

  members(): Process[] {
    return this.world.cluster.processes.filter(({ state }) => state !== 'halted')
  }

  ups(): Process[] {
    return this.members().filter(({ state }) => state === 'up')
  }

  // Views

  #knowsLast(): boolean {
    const last = this.world.chain.views.at(-1)
    return last !== undefined && this.#active.has(last.epoch) && this.random.chance(3, 4)
  }

  #propose(processes: readonly Process[], knowsLastActive: boolean): View {
    const candidates = processes.map(({ id, serial }) => ({
      id,
      serial,
      leaving: this.#leaving.has(serial),
      weight: weightOf(this.#seed, serial, this.world.chain.views.length),
    }))
    const moves = drawMoves(this.random, {
      names: this.resources,
      nodes: this.#nodes,
      running: this.ups(),
    })
    for (const _ of moves) this.mark('move')
    const view = this.world.chain.next(candidates, knowsLastActive, moves, this.#left)
    this.#installed.set(view.epoch, new Set())
    for (const { serial, view: own } of this.members()) {
      if (own !== undefined || this.#wasMember(serial, view)) {
        if (!view.members.some((one) => one.serial === serial)) this.#evicted.add(serial)
      }
    }
    const names = view.members.map(
      ({ id, serial, eligible }) => `${id}.${serial}${eligible ? '' : '-'}`,
    )
    this.trace.push(
      `view ${view.epoch} last active ${view.lastActive}: ${[...names, ...moves].join(' ')}`,
    )
    this.mark('view')
    return view
  }

  #wasMember(serial: number, before: View): boolean {
    return this.world.chain.views.some(
      (view) => view !== before && view.members.some((one) => one.serial === serial),
    )
  }

  /** The processes that can be members of the next view. */
  #candidates(): Process[] {
    return this.ups().filter(({ serial }) => !this.#evicted.has(serial))
  }

  #proposeSomething(): void {
    const ups = this.#candidates()
    // Now and then one that lives is thrown out, and does not know.
    const out = ups.length > 2 && this.random.chance(1, 8) ? this.random.pick(ups) : undefined
    const staying = ups.filter((process) => process !== out)
    if (staying.every(({ serial }) => this.#leaving.has(serial))) return
    this.#propose(staying, this.#knowsLast())
  }

  #installSomething(): void {
    this.#sayGoodbye()
    const ups = this.ups()
    if (ups.length === 0) return
    const process = this.random.pick(ups)
    const newer = this.world.chain.views.filter(
      ({ epoch, members }) =>
        epoch > (process.view?.epoch ?? 0) && members.some((one) => one.serial === process.serial),
    )
    if (newer.length === 0) return
    const view = this.random.chance(3, 4) ? newer.at(-1) : this.random.pick(newer)
    if (view !== undefined) this.#install(process, view)
  }

  #install(process: Process, view: View): void {
    const isSkip = view.epoch > (process.view?.epoch ?? view.epoch) + 1
    if (isSkip) this.mark('skipped a view')
    if (process.view !== undefined && !process.open) this.mark('superseded before it opened')
    this.trace.push(`install ${view.epoch} on ${process.id}.${process.serial}`)
    this.#installed.get(view.epoch)?.add(process.serial)
    this.world.cluster.install(process, view)
  }

  /** No message arrives meanwhile. */
  #changeViewAtOnce(): void {
    this.#proposeSomething()
    const view = this.world.chain.views.at(-1) as View
    for (const process of this.ups()) {
      const isMember = view.members.some(({ serial }) => serial === process.serial)
      if (isMember && process.view !== view) this.#install(process, view)
    }
    if (this.random.chance(3, 4)) this.#tryActivate(view)
    for (let count = 0; count < 3; count += 1) this.#activateSomething()
  }

  #activateSomething(): void {
    const { views } = this.world.chain
    const view = this.random.chance(1, 10) ? this.random.pick(views) : views.at(-1)
    if (view === undefined || !this.#tryActivate(view)) return
    const process = this.random.pick(view.members.map(({ serial }) => this.#start(serial)))
    if (process.state !== 'halted' && process.view === view && !process.active) {
      this.trace.push(`activate ${view.epoch} on ${process.id}.${process.serial}`)
      this.world.cluster.activate(process)
    }
  }

  #start(serial: number): Process {
    return this.world.cluster.processes[serial - 1] as Process
  }

  /** A view is active when all its members installed it and all others have stopped. */
  #tryActivate(view: View): boolean {
    if (this.#active.has(view.epoch)) return true
    const installed = this.#installed.get(view.epoch)
    if (!view.members.every(({ serial }) => installed?.has(serial))) return false
    for (const process of this.members()) {
      const isMember = view.members.some(({ serial }) => serial === process.serial)
      const wasBefore = process.view !== undefined && process.view.epoch < view.epoch
      if (!isMember && wasBefore) this.#halt(process)
    }
    this.#active.add(view.epoch)
    this.trace.push(`view ${view.epoch} is active`)
    this.mark('view active')
    return true
  }

  // Nodes

  #disturb(): void {
    const draw = this.random.below(10)
    const ups = this.ups()
    const canLose = this.#candidates().filter(({ view }) => view !== undefined).length > 2
    if (draw < 3) {
      if (canLose) this.#kill(this.random.pick(ups))
    } else if (draw < 4) {
      if (canLose) this.#cut(this.random.pick(ups))
    } else if (draw < 8) this.#boot()
    else if (ups.length > 0) this.#leave(this.random.pick(ups))
  }

  #kill(process: Process): void {
    this.mark('killed')
    this.#halt(process, true)
    if (this.random.chance(1, 2)) this.#boot()
  }

  #cut(process: Process): void {
    this.mark('cut off')
    this.trace.push(`cut ${process.id}.${process.serial}`)
    this.world.cluster.cut(process)
  }

  #halt(process: Process, lose = false): void {
    this.trace.push(`halt ${process.id}.${process.serial}${lose ? ' and lose' : ''}`)
    this.world.cluster.halt(process, { lose })
    this.#users.onHalt(process, this.#left.has(process.serial))
  }

  #boot(): void {
    const taken = new Set(this.members().map(({ id }) => id))
    const free: NodeId[] = []
    for (let id = 1; id <= this.#nodes + 1; id += 1) if (!taken.has(id)) free.push(id)
    if (free.length === 0) return
    // Often the node that went last, before others have agreed that it is gone.
    const last = this.world.cluster.processes.findLast(({ state }) => state === 'halted')?.id
    const isBack = last !== undefined && free.includes(last) && this.random.chance(1, 2)
    const process = this.world.boot(isBack ? last : this.random.pick(free))
    this.trace.push(`boot ${process.id}.${process.serial}`)
    this.mark('booted')
  }

  #leave(process: Process): void {
    const staying = this.ups().filter(({ serial }) => !this.#leaving.has(serial))
    if (staying.length < 2 || process.view === undefined) return
    this.trace.push(`${process.id}.${process.serial} leaves`)
    this.#leaving.add(process.serial)
    this.#users.onLeave(process)
  }

  #sayGoodbye(): void {
    for (const process of this.ups()) {
      if (!hasHandedOver(process, this.world.cluster.processes)) continue
      this.mark('handed over')
      this.#left.add(process.serial)
      this.#halt(process)
    }
  }

  #passTime(): void {
    const { cluster } = this.world
    cluster.now += this.random.below(60)
    for (const process of this.members()) {
      if ((cluster.dueAt(process) ?? cluster.now + 1) <= cluster.now) cluster.goOn(process)
    }
  }
}
