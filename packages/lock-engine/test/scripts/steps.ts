/**
 * Plays a scenario in single steps: a script of the lock shell whose `#!` remarks hold messages back, stop nodes and
 * change views. `scenarios/README.md` lists the remarks.
 */
import type { NodeId } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import { allBut, type Link } from '../harness/cluster.ts'
import { type Indexing, moveNote, namesIndexed, nodesUpTo } from '../harness/directory-node.ts'
import { holdersIn, queuesIn } from '../harness/tables.ts'
import type { View } from '../harness/view-chain.ts'
import type { ViewOptions, World } from '../harness/world.ts'
import { Cast } from './cast.ts'
import { groupTold, held } from './held.ts'

/** The lines of a scenario. After `#! also without LOCK` there is a second variant, in which no line names that lock. */
export function variantsOf(scenario: string): readonly (readonly string[])[] {
  const lock = /^#! also without (\w+)$/m.exec(scenario)?.[1]
  const lines = scenario.split('\n').filter((line) => /^(#! (?!also)|[^#])/.test(line))
  if (lock === undefined) return [lines]
  return [lines, lines.filter((line) => !line.split(' ').includes(lock))]
}

/** Returns the lines with the events that came in this run. */
export function playSteps(lines: readonly string[]): string {
  const player = new StepPlayer()
  return groupTold(lines)
    .flatMap(({ text, told }) => {
      try {
        player.play(text)
        return [text, ...held(told, player.cast.takeHeard())]
      } catch (error) {
        throw new Error(`${text}: ${(error as Error).message}`, { cause: error })
      }
    })
    .join('\n')
}

/** The words of a remark after its verb: `leaving=1,2` is a term, and all others are plain. */
class Remark {
  readonly plain: readonly string[]
  readonly terms = new Map<string, string>()

  constructor(words: readonly string[]) {
    this.plain = words.filter((word) => !word.includes('='))
    for (const [name = '', value] of words.map((word) => word.split('='))) {
      if (value !== undefined) this.terms.set(name, value)
    }
  }

  /** Returns the value of a term, which is then used up. */
  take(name: string): string | undefined {
    const value = this.terms.get(name)
    this.terms.delete(name)
    return value
  }

  takeNodes(name: string): readonly NodeId[] | undefined {
    const value = this.take(name)
    return value === undefined ? undefined : nodesOf(value)
  }

  takeAll(): readonly (readonly [string, string])[] {
    return [...this.terms.keys()].map((name) => [name, this.take(name) ?? ''])
  }
}

export class StepPlayer {
  cast = new Cast({ nodes: 0, start: false })
  #view: View | undefined
  /** The names that stand for the resources of the scenario. */
  readonly #names = new Map<string, string>()

  get #world(): World {
    return this.cast.world
  }

  play(text: string): void {
    const [command = '', words = ''] = text.split('#! ')
    const [verb = '', ...rest] = words.split(' ')
    const remark = new Remark(command === '' ? rest : [verb, ...rest])
    if (command === '') this.#direct(verb, remark)
    else this.#carryOut(command, remark)
    invariant(remark.terms.size === 0, `${[...remark.terms.keys()].join()} has no meaning here`)
  }

  #carryOut(text: string, remark: Remark): void {
    const line = this.cast.read(text)
    const { step } = line
    if (step.kind === 'session') {
      for (const [place, name] of step.sessions.entries()) {
        this.cast.open(name, step.node === undefined ? place + 1 : Number(step.node.slice(1)))
      }
      return
    }
    if (step.kind === 'sleep') this.#world.cluster.pass(step.forMs)
    else if (step.kind === 'request' || step.kind === 'adopt') {
      const resource = { ...step.resource, name: this.actual(step.resource.name) }
      this.cast.perform({ ...line, step: { ...step, resource } })
    } else this.cast.perform(line)
    this.#deliver(remark)
  }

  #direct(verb: string, remark: Remark): void {
    const world = this.#world
    const [first = '', second = ''] = remark.plain
    const verbs: Readonly<Record<string, () => unknown>> = {
      nodes: () => this.#start(Number(first), remark),
      index: () => this.#index(first, Number(second), remark),
      settle: () => this.#deliver(remark),
      deliver: () => remark.plain.map((link) => world.cluster.deliver(link as Link)),
      tick: () => this.#tick(Number(first), remark),
      boot: () => world.boot(Number(first)),
      cut: () => world.cluster.cut(world.node(Number(first))),
      halt: () => world.halt(Number(first), { mute: second === 'mute' }),
      change: () => world.changeViewSlowly(this.#termsOfView(remark)),
      view: () => this.#install(world.propose(this.#termsOfView(remark)), remark),
      install: () => this.#install(this.#view, remark),
      activate: () => this.#activate(remark),
      'under-way': () => same(this.#underWay(first), second),
      holders: () => same(holdersIn(world.running), remark.plain.join(' ')),
      queues: () => same(queuesIn(world.running), remark.plain.join(' ')),
      idle: () => invariant(world.node(Number(first)).engine.idle, 'the node keeps something'),
      master: () => this.#expectMaster(first, Number(second), remark),
    }
    const carryOut = verbs[verb]
    invariant(carryOut !== undefined, 'there is no such remark')
    carryOut()
  }

  #start(nodes: number, remark: Remark): void {
    const limits = Object.fromEntries(remark.takeAll().map(([name, value]) => [name, +value]))
    this.cast = new Cast({ nodes, limits, start: false, checksEachStep: true })
    this.#world.changeViewSlowly()
  }

  #index(resource: string, node: NodeId, remark: Remark): void {
    const later = remark.takeAll().map(([members, next]): Indexing => [nodesOf(members), +next])
    const names = namesIndexed('test', [[nodesUpTo(this.#world.running.length), node], ...later])
    const taken = new Set(this.#names.values())
    let name = names.next().value
    while (taken.has(name)) name = names.next().value
    this.#names.set(resource, name)
  }

  actual(resource: string): string {
    return this.#names.get(resource) ?? resource
  }

  #deliver(remark: Remark): void {
    const slow = remark.take('slow')?.split(',') ?? []
    if (!slow.includes('all')) this.#world.cluster.settle(allBut(...(slow as Link[])))
  }

  #tick(ms: number, remark: Remark): void {
    const world = this.#world
    world.cluster.now += ms
    for (const id of remark.takeNodes('at') ?? world.running.map((process) => process.id)) {
      world.cluster.give(world.node(id), { kind: 'tick' })
    }
  }

  #termsOfView(remark: Remark): ViewOptions {
    const [resource = '', from, to] = remark.take('move')?.split(/[:>]/) ?? []
    return {
      without: remark.takeNodes('without') ?? [],
      leaving: remark.takeNodes('leaving') ?? [],
      weights: Object.fromEntries((remark.takeNodes('weightless') ?? []).map((id) => [id, 0])),
      notes: to === undefined ? [] : [moveNote(this.actual(resource), Number(from), Number(to))],
      knowsLastActive: !remark.plain.includes('unaware'),
    }
  }

  #install(view: View | undefined, remark: Remark): void {
    invariant(view !== undefined, 'there is no view yet')
    this.#view = view
    for (const id of remark.takeNodes('at') ?? view.members.map((member) => member.id)) {
      this.#world.cluster.install(this.#world.node(id), view)
    }
    this.#deliver(remark)
  }

  #activate(remark: Remark): void {
    const { cluster, running } = this.#world
    for (const process of running) if (process.view === this.#view) cluster.activate(process)
    this.#deliver(remark)
  }

  #underWay(link: string): string {
    const [from = 0, to = 0] = link.split('>').map(Number)
    const messages = this.#world.cluster.underWay(from, to) as readonly { readonly kind: string }[]
    return messages.map(({ kind }) => kind).join()
  }

  #expectMaster(resource: string, master: NodeId, remark: Remark): void {
    for (const id of remark.takeNodes('for') ?? this.#world.running.map((process) => process.id)) {
      const found = this.#world.masterFor(this.cast.open('asker', id), this.actual(resource))
      same(`n${found} for n${id}`, `n${master} for n${id}`)
    }
    this.cast.forget('asker')
  }
}

function nodesOf(list: string): readonly NodeId[] {
  return list === 'none' ? [] : list.split(',').map(Number)
}

function same(found: string, expected: string): void {
  invariant(found === expected, `found ${found || 'nothing'}`)
}
