/**
 * Plays a scenario in single steps: a script of the lock shell in which nothing is delivered by itself. Its remarks that
 * begin with `#!` direct the simulation:
 *
 *   #! nodes N               N nodes in an active view; must come first
 *   #! index NAME NODE [LATER]   NAME stands for a name that NODE indexes in that view, and LATER when the last node has gone
 *   #! settle                deliver all that can be delivered
 *   #! deliver FROM>TO       deliver the next message between two nodes
 *   #! under-way FROM>TO KIND    what is under way
 *   #! pass MS, #! tick MS   time passes: everything is delivered meanwhile, or nothing
 *   #! boot NODE             it starts, also again, and is in the next view
 *   #! cut NODE, #! halt NODE    it reaches nobody and lives on, or it is dead
 *   #! view [leaving=NODE] [without=NODE] [unsettled]    agree on the next view
 *   #! install [NODE ..], #! activate    there or everywhere
 *   #! change [..]           view, install, activate and settle
 */
import type { NodeId } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives'
import type { Link } from '../harness/cluster.ts'
import { nameIndexedBy } from '../harness/directory-node.ts'
import type { View } from '../harness/view-chain.ts'
import type { World } from '../harness/world.ts'
import { Cast } from './cast.ts'
import { groupTold, held } from './held.ts'

/** Gives the scenario back with what was heard. */
export function playSteps(scenario: string): string {
  const player = new StepPlayer()
  const lines = scenario.split('\n').filter((line) => /^(#!|[^#])/.test(line))
  return groupTold(lines)
    .flatMap(({ text, told }) => {
      player.play(text)
      return [text, ...held(told, player.cast.takeHeard())]
    })
    .join('\n')
}

class StepPlayer {
  cast = new Cast({})
  #nodes = 1
  #view: View | undefined
  readonly #names = new Map<string, string>()

  get #world(): World {
    return this.cast.world
  }

  play(text: string): void {
    try {
      if (text.startsWith('#! ')) this.#direct(text.slice(3).split(' '))
      else this.#carryOut(text)
      for (const { engine } of this.#world.running) engine.checkInvariants()
    } catch (error) {
      throw new Error(`${text}: ${(error as Error).message}`, { cause: error })
    }
  }

  #carryOut(text: string): void {
    const line = this.cast.read(text)
    const { step } = line
    if (step.kind === 'session') {
      for (const name of step.sessions) this.cast.open(name, Number(step.node?.slice(1)))
    } else if (step.kind !== 'request') this.cast.perform(line)
    else {
      const { space, name } = step.resource
      const resource = { space, name: this.#names.get(name) ?? name }
      this.cast.perform({ ...line, step: { ...step, resource } })
    }
  }

  #direct([verb = '', ...words]: readonly string[]): void {
    const { cluster } = this.#world
    const [first = '', second = '', third] = words
    switch (verb) {
      case 'nodes':
        this.#nodes = Number(first)
        this.cast = new Cast({ nodes: this.#nodes })
        break
      case 'index':
        this.#names.set(
          first,
          nameIndexedBy(
            Number(second),
            this.#nodes,
            third === undefined ? undefined : Number(third),
          ),
        )
        break
      case 'settle':
        cluster.settle()
        break
      case 'deliver':
        cluster.deliver(first as Link)
        break
      case 'under-way':
        this.#expectUnderWay(first, second)
        break
      case 'pass':
        cluster.pass(Number(first))
        break
      case 'tick':
        this.#tick(Number(first))
        break
      case 'boot':
        this.#world.boot(Number(first))
        break
      case 'cut':
        cluster.cut(this.#world.node(Number(first)))
        break
      case 'halt':
        this.#world.halt(Number(first))
        break
      default:
        this.#changeView(verb, words)
    }
  }

  #changeView(verb: string, words: readonly string[]): void {
    const { cluster } = this.#world
    const isWhole = verb === 'change'
    if (isWhole || verb === 'view') this.#view = this.#propose(words)
    const members = cluster.processes.filter(({ serial }) =>
      this.#view?.members.some((member) => member.serial === serial),
    )
    const isMeant = ({ id }: { readonly id: NodeId }): boolean =>
      isWhole || words.length === 0 || words.includes(String(id))
    if (isWhole || verb === 'install') {
      for (const one of members.filter(isMeant)) cluster.install(one, this.#view as View)
    }
    if (isWhole || verb === 'activate') {
      for (const one of members) if (one.view === this.#view) cluster.activate(one)
    }
    if (isWhole) cluster.settle()
  }

  #propose(words: readonly string[]): View {
    const named = (word: string): readonly NodeId[] =>
      this.#world.running.map(({ id }) => id).filter((id) => words.includes(`${word}=${id}`))
    const knowsLastActive = !words.includes('unsettled')
    return this.#world.propose({
      without: named('without'),
      leaving: named('leaving'),
      knowsLastActive,
    })
  }

  #expectUnderWay(pair: string, kinds: string): void {
    const [from = 0, to = 0] = pair.split('>').map(Number)
    const messages = this.#world.cluster.underWay(from, to) as readonly { readonly kind: string }[]
    const found = messages.map(({ kind }) => kind).join() || 'nothing'
    invariant(found === kinds, `${found} is under way`)
  }

  #tick(ms: number): void {
    const { cluster } = this.#world
    cluster.now += ms
    for (const process of cluster.processes) {
      const at = process.state === 'halted' ? undefined : process.engine.deadline()
      if (at !== undefined && at <= cluster.now) cluster.give(process, { kind: 'tick' })
    }
  }
}
