/** Calls on the lockspace `test` in the test world. */
import type { NodeId } from '@holdfast/primitives'
import { expect } from 'vitest'
import type { EngineCall, SpaceAttributes } from '../../src/model/messages.ts'
import { type Session, World, type WorldOptions } from '../harness/world.ts'

export type Force = Extract<EngineCall, { readonly kind: 'leave-space' }>['force']
export type OpenOptions = Partial<Extract<EngineCall, { readonly kind: 'open-space' }>>

/** The answer to a call, as far as it has come. `said` is `opened`, `left`, or the reason of a refusal. */
export type Answered = () => { readonly said?: string; readonly attributes?: SpaceAttributes }

export function open(world: World, session: Session, options: OpenOptions = {}): Answered {
  return answerTo(session, world.call(session, { kind: 'open-space', space: 'test', ...options }))
}

/** Opens the lockspace in a new session. */
export function openAt(world: World, node: NodeId, options?: OpenOptions): Answered {
  return open(world, world.session(node), options)
}

export function leave(world: World, session: Session, force: Force = 'unused'): Answered {
  return answerTo(session, world.call(session, { kind: 'leave-space', space: 'test', force }))
}

/** The locks that nodes have on lockspaces, as their masters know them: `1: 2 PR`. */
export function internalLocks(world: World): readonly string[] {
  return world.running.flatMap(({ id, engine }) =>
    engine
      .locks(1_000)
      .filter(({ session }) => session === '0')
      .map(({ holder, granted, wanted }) => `${id}: ${holder} ${granted ?? wanted}`),
  )
}

/** Node 3 is the master of the lockspace's lock, so the other nodes have to wait for its answers. */
export function masteredBy3(nodes: number, options: WorldOptions = {}): World {
  const world = new World({ nodes, ...options })
  const session = world.session(3)
  open(world, session)
  world.settle()
  expect(internalLocks(world)).toEqual(['3: 3 PR'])
  leave(world, session)
  return world
}

/** Delivers everything but the messages of this kind, and those behind them. */
export function settleUpTo({ cluster }: World, kind: string): void {
  const headOf = (from: NodeId, to: NodeId) => cluster.underWay(from, to)[0] as { kind: string }
  cluster.settle((from, to) => headOf(from.id, to.id).kind !== kind)
}

function answerTo(session: Session, call: number): Answered {
  return () => {
    const answer = session.answers.get(call)
    if (answer?.kind === 'refused') return { said: answer.reason }
    if (answer?.kind !== 'space') return {}
    const { outcome: said, attributes } = answer
    return attributes === undefined ? { said } : { said, attributes }
  }
}
