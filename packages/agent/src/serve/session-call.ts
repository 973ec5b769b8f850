/** Submits a program's call to its session. */
import { SessionClosedError } from '@holdfast/client'
import type { Session } from '@holdfast/client/internal'
import type { LockCall } from '@holdfast/session'
import { endingOf } from '../lines/ending.ts'
import type { Ending } from '../lines/words.ts'
import type { AgentInput, OpenCall, ProgramLock } from '../rules/words.ts'

type Tell = (input: AgentInput<never>) => void

/** The fields that a session needs, and that a line may leave out. */
const DEFAULTS: Readonly<Record<string, object>> = {
  request: { mode: 'EX', noQueue: false, useValue: false, notify: false },
  adopt: { mode: 'EX', useValue: false, notify: false },
  convert: { noQueue: false, queueFair: false, useValue: false },
}

/** `emit` receives the call's completion, and later events of the lock that it grants. */
export function makeCall(session: Session, open: OpenCall, tell: Tell): void {
  const { lock } = open
  const end = (ending: Ending): void => tell({ kind: 'completed', open, ending })
  if (lock === undefined) {
    void askNode(session, open).then(end)
    return
  }
  session.call(
    lockCallOf(open, lock, session.nextNumber()),
    {
      resource: lock.resource,
      heardBlocking: (mode) => tell({ kind: 'blocking', lock, mode }),
      heardUnlocked: () => tell({ kind: 'unlocked', lock }),
      heardLost: (why) => tell({ kind: 'lost', lock, why }),
    },
    (completion) => end(endingOf(completion)),
  )
}

function lockCallOf(open: OpenCall, lock: ProgramLock, call: number): LockCall {
  const { kind, terms } = open.line
  const { number, resource, parent } = lock
  const place = lock.first === open && { resource, ...(parent && { parent: parent.number }) }
  return { kind, call, lock: number, ...DEFAULTS[kind], ...place, ...terms } as LockCall
}

/** Never rejects. */
async function askNode(session: Session, { line }: OpenCall): Promise<Ending> {
  const { kind, space, terms } = line
  try {
    if (kind === 'back-up') return { outcome: (await session.backUp()) ? 'done' : 'denied' }
    const { count } = await session.ask({ ...terms, kind: 'purge', ...(space && { space }) })
    return { outcome: 'done', count }
  } catch (error) {
    if (SessionClosedError.is(error)) return { outcome: 'unknown', reason: error.message }
    const { message: reason, code } = error as Error & { readonly code?: string }
    return { outcome: 'refused', reason, code: code === 'forbidden' ? code : undefined }
  }
}
