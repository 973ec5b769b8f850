/** Calls on the lockspace `test` in the test world. */
import type { EngineCall, SpaceAttributes } from '../../src/messages.ts'
import type { Session, World } from '../harness/world.ts'

export type OpenOptions = Partial<Extract<EngineCall, { readonly kind: 'open-space' }>>

/** The answer to a call, as far as it has come. `said` is `opened`, `left`, or the reason of a refusal. */
export type Answered = () => { readonly said?: string; readonly attributes?: SpaceAttributes }

export function open(world: World, session: Session, options: OpenOptions = {}): Answered {
  return answerTo(session, world.call(session, { kind: 'open-space', space: 'test', ...options }))
}

export function leave(world: World, session: Session, force: 'unused' | 'discard'): Answered {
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

function answerTo(session: Session, call: number): Answered {
  return () => {
    const answer = session.answers.get(call)
    if (answer?.kind === 'refused') return { said: answer.reason }
    if (answer?.kind !== 'space') return {}
    const { outcome: said, attributes } = answer
    return attributes === undefined ? { said } : { said, attributes }
  }
}
