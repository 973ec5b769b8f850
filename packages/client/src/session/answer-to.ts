import type { Answer, PlainCall, SessionEnd } from '@holdfast/session'
import type { AnswerTo } from '@holdfast/session/internal'
import { callError, SessionClosedError } from '../base/errors.ts'

/** Gets `undefined` when the session has ended. */
export type OnAnswer = (answer: Answer | undefined) => void

/** The calls whose effect outlives their session. The client does not repeat them, because the first one may still take effect later. */
const IN_DOUBT_MESSAGES: Partial<Record<PlainCall['kind'], string>> = {
  purge: 'the node may have freed the orphans: list the locks, or purge again',
  revoke: 'the node may have taken the locks: list them, or revoke again',
  order: 'the cluster may have run the admin command: check its status',
}

/** Awaits the answer to a call that names no lock. Rejects for a refusal, and when the session ends first. */
export async function answerTo<Call extends Pick<PlainCall, 'kind'>>(
  session: { readonly ended: SessionEnd | undefined },
  { kind }: Call,
  send: (onAnswer: OnAnswer) => void,
): Promise<AnswerTo<Call>> {
  const answer = await new Promise<Answer | undefined>(send)
  if (answer === undefined)
    throw new SessionClosedError(
      session.ended ?? { reason: 'connection-lost' },
      IN_DOUBT_MESSAGES[kind],
    )
  if (answer.kind === 'refused') throw callError(kind, answer.reason, answer.code)
  // The machine accepts no other kind of answer for this call.
  return answer as AnswerTo<Call>
}
