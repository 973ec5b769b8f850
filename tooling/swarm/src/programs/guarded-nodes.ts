/** Puts the shipped enforcement of rights between the connections and each node's machine, where the gateway has it. */
import type { NodeInput } from '@holdfast/node/internal/machine'
import {
  applyUsers,
  createGuard,
  type Guard,
  GuardedDispatcher,
  type Users,
} from '@holdfast/node/internal/rights'
import type { Incarnation, Millis } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import type { WorldNode } from '../base/world-node.ts'
import type { NodeEnd } from '../client/connection.ts'
import type { World } from '../world/world.ts'
import { type AccessFile, RELOAD_MS } from './access-file.ts'
import type { Clock } from './process.ts'

/** How often waiting work checks whether its paused node runs again. */
const POLL_MS: Millis = 5

/** The file changes for as long as the faults last. Each node reads a change at a time of its own. */
export function guardNodes(world: World, file: AccessFile, clock: Clock): void {
  const { simulation, counts, options } = world
  const random = simulation.random('reloads')
  const starts = new Map<Incarnation | undefined, GuardedStart>()
  world.intercept = (node, session, send) => {
    const start = starts.get(node.incarnation) ?? new GuardedStart(node, file, clock)
    starts.set(node.incarnation, start)
    return start.connect(session, send)
  }
  file.onChange = () => {
    counts.accessChanges += 1
    for (const { incarnation } of world.nodes)
      simulation.after(random.below(RELOAD_MS), () => starts.get(incarnation)?.reload())
  }
  const until = simulation.now + options.faultMs
  file.keepChanging(simulation.random('rights'), until, options.mayLose === undefined)
}

/** One start of a node. */
class GuardedStart {
  readonly #node: WorldNode
  readonly #incarnation: Incarnation | undefined
  readonly #file: AccessFile
  readonly #clock: Clock
  readonly #guard: Guard
  readonly #listeners = new Map<number, (events: readonly SessionEvent[]) => void>()
  readonly #work: (() => void)[] = []
  #users: Users
  /** The world numbers the sessions. This is the number of the one that opens. */
  #opening = 0

  constructor(node: WorldNode, file: AccessFile, clock: Clock) {
    this.#node = node
    this.#incarnation = node.incarnation
    this.#file = file
    this.#clock = clock
    this.#users = file.users
    const put = (input: NodeInput): void => this.#enqueue(() => node.give(input))
    const context: Guard['dispatcher'] = {
      open: (program, onEvents) => {
        this.#listeners.set(this.#opening, onEvents)
        put({ kind: 'session-opened', session: this.#opening, ...program })
        return this.#opening
      },
      call: (session, call) =>
        this.#listeners.has(session) && put({ kind: 'session-call', session, call }),
      gone: (session, isDead) =>
        (this.#listeners.delete(session) || isDead) &&
        put({ kind: 'session-gone', session, isDead }),
      abandon: (session) =>
        this.#listeners.delete(session) && put({ kind: 'session-abandoned', session }),
    }
    const parts = {
      dispatcher: context,
      put,
      engine: () => node.machine?.engine,
      notify: () => undefined,
    }
    this.#guard = createGuard(parts, () => this.#users)
  }

  reload(): void {
    this.#enqueue(() => {
      this.#users = this.#file.users
      applyUsers(this.#guard)
    })
  }

  connect(session: number, send: NodeEnd['deliver']): NodeEnd {
    let context: GuardedDispatcher | undefined
    const handle = (input: NodeInput): void => {
      if (input.kind === 'session-opened') context = this.#open(session, input.label, send)
      else if (input.kind === 'session-call') context?.call(session, input.call)
      else if (input.kind === 'session-gone') context?.gone(session, input.isDead)
      else context?.abandon()
    }
    return {
      give: (input) => this.#enqueue(() => handle(input)),
      deliver: (event) => this.#listeners.get(session)?.([event]),
    }
  }

  #open(session: number, label: string, send: NodeEnd['deliver']): GuardedDispatcher {
    const context = new GuardedDispatcher(
      this.#guard,
      this.#users.tokenNames.get(this.#file.tokenOf(label)),
    )
    this.#opening = session
    context.open({ label }, (events) => {
      for (const event of events) send(event)
    })
    return context
  }

  /** Work runs in order, between the turns of the machine, and only while this process runs. */
  #enqueue(action: () => void): void {
    if (this.#work.push(action) === 1) this.#clock.after(0, () => this.#drain())
  }

  #drain(): void {
    while (this.#work.length > 0 && this.#node.incarnation === this.#incarnation) {
      if (this.#node.state !== 'running') {
        this.#clock.after(POLL_MS, () => this.#drain())
        return
      }
      this.#work[0]?.()
      this.#work.shift()
    }
  }
}
