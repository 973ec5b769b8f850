/**
 * Client identities from nodes that shut down gracefully. Such a node announces them to all members, because
 * the masters keep its orphans and lock listings must still show whose they were.
 */
import type { NodeId } from '@holdfast/primitives'
import type { Program } from '@holdfast/session/internal'
import type { SessionNumber } from '../model/inputs.ts'
import { type AdminRequest, SESSIONS_PER_MESSAGE, type SessionProgram } from '../peers/admin-rpc.ts'
import { knownFieldsOf } from './lock-programs.ts'

type Leaving = Extract<AdminRequest, { readonly kind: 'leaving' }>

/** Maximum programs that a node announces. Orphans of further sessions are listed without one. */
const PROGRAMS_MAX = 10_000

export function* inBatches(all: readonly SessionProgram[]): Iterable<Leaving> {
  for (let at = 0; at < Math.min(all.length, PROGRAMS_MAX); at += SESSIONS_PER_MESSAGE) {
    yield { kind: 'leaving', isFirst: at === 0, programs: all.slice(at, at + SESSIONS_PER_MESSAGE) }
  }
}

export class DepartedPrograms {
  /** The programs announced at each node's last shutdown. */
  readonly #byNode = new Map<NodeId, Map<SessionNumber, Program>>()

  note(from: NodeId, { isFirst, programs }: Leaving): void {
    if (isFirst) this.#byNode.set(from, new Map())
    const known = this.#byNode.get(from)
    if (known === undefined || known.size >= PROGRAMS_MAX) return
    for (const { session, program } of programs) known.set(session, knownFieldsOf(program))
  }

  get(node: NodeId, session: SessionNumber): Program | undefined {
    return this.#byNode.get(node)?.get(session)
  }
}
