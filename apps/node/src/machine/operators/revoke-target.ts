/** Parses the session or lock that an operator wants to revoke, and forwards the revocation to its node. */
import type { NodeName } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { AdminResponse } from '../peers/admin-rpc.ts'
import type { Revocation } from '../sessions/revocations.ts'

export const NO_SUCH_SESSION = 'there is no such session any more'

interface Revoking {
  /** The operator, and the reason. */
  readonly detail: string
  readonly members: readonly NodeName[]
  ask(
    node: NodeName,
    question: Revocation,
    onAnswer: (answer: AdminResponse | undefined) => void,
  ): void
  onEnd(fault: string | undefined): void
}

/**
 * `target` is `n1/3` or a session id prefix, optionally followed by `#5` for one lock. An id does not reveal
 * its node, so it is sent to all members.
 */
export function revokeAtMembers(target: string, { detail, members, ask, onEnd }: Revoking): void {
  const [, id, node, number, lock] =
    /^(?:([\da-f]{8,64})|(.+)\/(\d{1,15}))(?:#(\d{1,15}))?$/s.exec(target) ?? []
  const asked = id === undefined ? members.filter((member) => member === node) : members
  if ((id ?? number) === undefined) {
    onEnd(
      `${target} is no session and no lock as the tables name them: 3f9a61c2 or n1/3, with #5 for a lock`,
    )
    return
  }
  if (asked.length === 0) {
    onEnd(
      node === undefined
        ? 'this node cannot act now'
        : `${node} is no member of the cluster, or this node cannot act now`,
    )
    return
  }
  const numberOf = (text: string | undefined): number | undefined =>
    text === undefined ? undefined : Number(text)
  const question = defined<Revocation>({
    kind: 'revoke',
    id,
    session: numberOf(number),
    lock: numberOf(lock),
    detail,
  })
  const errors: string[] = []
  for (const member of asked) {
    ask(member, question, (answer) => {
      const { fault } = answer ?? {
        fault: `${member} did not answer: see whether it happened, and try again`,
      }
      if (errors.includes('')) return
      if (errors.push(fault ?? '') < asked.length && fault !== undefined) return
      onEnd(fault && `${target}: ${errors.find((one) => one !== NO_SUCH_SESSION) ?? fault}`)
    })
  }
}
