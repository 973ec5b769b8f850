/**
 * Plays a scenario in simulation: a script of the lock shell in which each command is followed by all that is heard
 * because of it. `scenarios/README.md` lists the `#!` remarks.
 */
import { invariant } from '@holdfast/primitives/internal'
import { namesIndexed, nodesUpTo } from '../harness/directory-node.ts'
import type { Session, Words, World } from '../harness/world.ts'
import { Cast, type Heard, type Line } from './cast.ts'
import { groupTold, held, type Turn } from './held.ts'
import type { Run } from './runs.ts'

/** Gives the scenario back with what was heard in this run. */
export function play(scenario: string, run: Run): string {
  const player = new Player(scenario, run)
  const played = turnsOf(scenario, run).flatMap((turn) => [turn.text, ...player.play(turn)])
  player.end()
  return played.filter((text) => text !== '').join('\n')
}

/** The commands, with a recovery among them if the run wants one. */
function turnsOf(scenario: string, { dies, leaves }: Run): readonly Turn[] {
  const turns = groupTold(linesOf(scenario))
  const isSet = turns.some(({ text }) => isRecovery(text))
  if (isSet || (dies === undefined && leaves === undefined)) return turns
  const calls = turns.filter(({ text }) => !text.startsWith('session'))
  const before = calls[Math.floor((calls.length * 2) / 3)]
  const at = before === undefined ? turns.length : turns.indexOf(before)
  // It has no line of its own, and nobody hears of it.
  return [...turns.slice(0, at), { text: '', told: [] }, ...turns.slice(at)]
}

/** Without empty lines and remarks. */
export function linesOf(scenario: string): readonly string[] {
  return scenario.split('\n').filter((line) => /^(#! (recovery|kill)|[^#])/.test(line))
}

/** So much time passes at once while a line waits for what it tells. */
const STEP_MS = 100
const KILL = '#! kill '

function isRecovery(text: string): boolean {
  return text === '' || text.startsWith('#! recovery')
}

class Player {
  readonly #run: Run
  readonly #cast: Cast
  readonly #world: World
  readonly #anchors: Session | undefined
  /** The names of the resources in this run. */
  readonly #names = new Map<string, string>()
  readonly #freeNames: Iterator<string, never>
  /** Sessions whose nodes die. */
  readonly #doomed: readonly string[]
  /** The command whose messages are under way when the recovery comes. */
  readonly #hurried: string | undefined

  constructor(scenario: string, run: Run) {
    this.#run = run
    this.#doomed = [...scenario.matchAll(/^#! kill (\w+)$/gm)].map(([, name = '']) => name)
    this.#hurried = /^(.*)\n#! recovery under way$/m.exec(scenario)?.[1]
    const nodes = run.nodes + this.#doomed.length
    this.#freeNames = namesIndexed('test', [[nodesUpTo(nodes), run.directory]])
    this.#cast = new Cast({ nodes, seed: run.name })
    this.#world = this.#cast.world
    if (run.anchor !== undefined) this.#anchors = this.#cast.open('anchors', run.anchor)
  }

  /** Returns the lines below the command, as they are in this run. */
  play({ text, told }: Turn): readonly string[] {
    try {
      if (text.startsWith(KILL))
        this.#world.kill(this.#cast.session(text.slice(KILL.length)).process.id)
      else if (isRecovery(text)) this.#recover()
      else this.#carryOut(text)
      if (text === this.#hurried) return []
      this.#world.settle()
      if (this.#run.pauseMs !== undefined) this.#world.pass(this.#run.pauseMs)
      const more = (): readonly Heard[] => {
        this.#world.pass(STEP_MS)
        return this.#takeHeard(isRecovery(text))
      }
      return held(told, this.#takeHeard(isRecovery(text)), more)
    } catch (error) {
      throw new Error(`${text}: ${(error as Error).message}`, { cause: error })
    }
  }

  /** When all have gone and enough time has passed, nothing is left anywhere. */
  end(): void {
    const { sessions } = this.#world
    const node = sessions.find(({ process }) => process.state === 'up')?.process.id
    const purger = this.#cast.open('purger', node ?? 1)
    for (const one of sessions) if (!one.closed && one !== purger) this.#world.close(one)
    this.#world.settle()
    this.#world.call(purger, { kind: 'purge' })
    this.#world.pass(60_000)
    for (const { engine, id, state } of this.#world.cluster.processes) {
      invariant(state !== 'up' || engine.idle, `node ${id} keeps something: ${engine.describe()}`)
    }
  }

  #recover(): void {
    const { dies, leaves } = this.#run
    if (dies !== undefined) this.#world.kill(dies)
    if (leaves !== undefined) this.#world.changeView({ leaving: [leaves] })
  }

  #carryOut(text: string): void {
    const line = this.#cast.read(text)
    const { step } = line
    if (step.kind === 'session') for (const name of step.sessions) this.#open(name)
    else if (step.kind === 'sleep') this.#world.pass(step.forMs)
    else if (step.kind === 'request' || step.kind === 'adopt') this.#ask(line, step)
    else this.#cast.perform(line)
  }

  /** On a node of its own if that is to die, else on the next one. */
  #open(name: string): void {
    const { homes, nodes } = this.#run
    const grave = this.#doomed.indexOf(name)
    const atHome = this.#world.sessions.filter(({ process }) => homes.includes(process.id)).length
    this.#cast.open(name, grave < 0 ? (homes[atHome % homes.length] ?? 1) : nodes + 1 + grave)
  }

  #ask(line: Line, words: Extract<Words, { kind: 'request' | 'adopt' }>): void {
    const { space, name } = words.resource
    const isNew = !this.#names.has(name)
    const resource = { space, name: this.#actual(name) }
    const isRoot = words.parent === undefined && space === 'test'
    const isAnchored = isNew && isRoot && words.kind === 'request'
    const anchor = isAnchored ? this.#anchor(resource.name) : undefined
    this.#cast.perform({ ...line, step: { ...words, resource } })
    if (anchor === undefined) return
    this.#world.settle()
    this.#world.call(this.#anchors as Session, { kind: 'unlock', lock: anchor })
  }

  /** The first lock on a resource, on the node that is to be its master. It goes when it has done that. */
  #anchor(name: string): number | undefined {
    const session = this.#anchors
    if (session?.process.state !== 'up') return undefined
    const { number: lock } = this.#world.newLock(session)
    const asked = { noQueue: false, useValue: false, notify: false, mode: 'NL' } as const
    this.#world.call(session, {
      kind: 'request',
      lock,
      resource: { space: 'test', name },
      ...asked,
    })
    this.#world.settle()
    return lock
  }

  /** A new master does not know earlier notices, and may repeat them. */
  #takeHeard(isRecovered: boolean): readonly Heard[] {
    return this.#cast
      .takeHeard()
      .filter(
        ({ session, isRepeated }) => session !== this.#anchors && !(isRecovered && isRepeated),
      )
  }

  /** Each resource of the text stands for a name with a certain directory node. */
  #actual(resource: string): string {
    const name = this.#names.get(resource) ?? this.#freeNames.next().value
    this.#names.set(resource, name)
    return name
  }
}
