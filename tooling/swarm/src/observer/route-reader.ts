/**
 * Reads the nodes' session state after each step of a session failover. A failover bug may be visible only
 * until the next step.
 */
import type { NodeMachine, NodeOutput, Packet } from '@holdfast/node/internal/machine'
import type { Incarnation, Instant } from '@holdfast/primitives'
import { DefaultMap } from '../base/default-map.ts'
import type { MasteredFact } from '../base/facts.ts'
import type { WorldNode } from '../base/world-node.ts'
import type { Hooks } from '../checkers/checker.ts'
import { LOCKS_MAX } from './read-waits.ts'

export interface RouteReaderSetup {
  readonly tell: Pick<Hooks, 'onForgotten' | 'onSettled'>
  readonly now: () => Instant
  /** Runs the action when the current turn has ended and its outputs are known. */
  readonly afterTurn: (action: () => void) => void
  readonly nodes: () => readonly WorldNode[]
}

export class RouteReader {
  readonly #setup: RouteReaderSetup
  /** The sessions that have ended, and that their node still knows. */
  readonly #ended = new DefaultMap<Incarnation | undefined, Set<number>>(() => new Set())
  /** The incarnations that have saved their locks for the next one. */
  readonly #saved = new Set<Incarnation | undefined>()
  /**
   * The incarnations that have crashed. Their last turn may lack outputs, such as the `resumed` that lets
   * them forget a route.
   */
  readonly #crashed = new Set<Incarnation | undefined>()
  #isDue = false

  constructor(setup: RouteReaderSetup) {
    this.#setup = setup
  }

  onSessionEnd({ incarnation }: WorldNode, session: number): void {
    this.#ended.of(incarnation).add(session)
  }

  onEnd({ incarnation }: WorldNode, why: 'crash' | 'stop'): void {
    if (why === 'crash') this.#crashed.add(incarnation)
  }

  onOutput(node: WorldNode, output: NodeOutput): void {
    if (output.kind === 'session' && output.event.kind === 'closed')
      this.onSessionEnd(node, output.session)
    if (output.kind === 'observed' && output.fact.kind === 'locks-saved')
      this.#saved.add(node.incarnation)
    if (this.#isDue || !isStep(output)) return
    this.#isDue = true
    this.#setup.afterTurn(() => this.read())
  }

  onHandled({ name, incarnation, machine }: WorldNode): void {
    const { tell, now, afterTurn } = this.#setup
    const ended = this.#ended.get(incarnation)
    if (ended === undefined || incarnation === undefined) return
    for (const session of ended) {
      if (machine?.engine.knows(session) === true) continue
      ended.delete(session)
      afterTurn(() => {
        if (this.#saved.has(incarnation) || this.#crashed.has(incarnation)) return
        tell.onForgotten({ at: now(), process: { node: name, incarnation }, session })
      })
    }
  }

  read(): void {
    const { tell, now, nodes } = this.#setup
    this.#isDue = false
    const members = settledMembers(nodes().filter((node) => !this.#saved.has(node.incarnation)))
    if (members === undefined) return
    const held = members.flatMap(({ engine }) => engine.held().filter(({ orphan }) => !orphan))
    const holding = new Set(held.map(({ session }) => session))
    tell.onSettled({ at: now(), mastered: members.flatMap(masteredBy), holding })
  }
}

function isStep(output: NodeOutput): boolean {
  if (output.kind === 'session') return ['replay', 'resumed'].includes(output.event.kind)
  if (output.kind === 'observed') return output.fact.kind === 'recovered'
  return output.kind === 'send' && countMessages(output.packet, 'route-answer') > 0
}

export function countMessages({ link }: Packet, kind: string): number {
  return link?.messages.filter(({ message }) => Object(message).kind === kind).length ?? 0
}

/** The members of a view, if all of them act in that view and have recovered. */
function settledMembers(nodes: readonly WorldNode[]): readonly NodeMachine[] | undefined {
  const ready = nodes.filter(isRecovered)
  const machines = new Map(ready.map(({ incarnation, machine }) => [incarnation, machine]))
  for (const { machine } of ready) {
    const { epoch, members = [] } = machine?.view ?? {}
    if (members.length > ready.length) continue
    const found = members.flatMap((member) => {
      const other = machines.get(member.incarnation)
      return other !== undefined && other.view?.epoch === epoch ? [other] : []
    })
    if (found.length > 0 && found.length === members.length) return found
  }
  return undefined
}

function isRecovered(node: WorldNode): boolean {
  const { state, machine } = node
  if (state !== 'running' || machine === undefined || machine.stopped) return false
  const { recovery, membership } = machine
  if (!machine.isSynced || recovery.isBusy() || recovery.describe() !== undefined) return false
  return membership.mayContinue(node.localNow())
}

function masteredBy({ engine }: NodeMachine): readonly MasteredFact[] {
  return engine
    .locks(LOCKS_MAX, { withUnlisted: true })
    .map(({ session, lock, granted }) => ({ session: Number(session), lock, mode: granted }))
}
