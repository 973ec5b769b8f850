import { votesOf } from '../../model/quorum.ts'
import { memberOf, type View } from '../../model/view.ts'
import type { CommandParser } from './command.ts'

/** The argument that removes the tie breaker, so that neither half wins an even split. */
const NOBODY = 'none'

/**
 * Changes which node wins an even split of the votes.
 *
 * This is safe because the tie breaker is part of the electorate, like the votes (`isSameElectorate`). The
 * current voters decide the change under the current rule. Grants made under that rule renew no lease
 * afterwards, and the leader that activates the new view waits for all earlier leases (the "full wait"). So
 * the two halves of an even partition never act at the same time.
 */
export const changeTieBreaker: CommandParser = ([node, ...rest]) => {
  if (node === undefined || rest.length > 0) return undefined
  if (node === NOBODY) {
    return {
      isAboutVoters: true,
      isDone: (view) => view.tieBreaker === undefined,
      errorOf: () => undefined,
      execute: withoutTieBreaker,
    }
  }
  return {
    isAboutVoters: true,
    isDone: (view) => view.tieBreaker === node && votesOf(view, node) > 0,
    errorOf(view) {
      const member = memberOf(view, node)
      if (votesOf(view, node) > 0 || (member !== undefined && member.votes > 0)) return undefined
      return member === undefined
        ? `${node} is no member of the cluster: start it first, or name another node`
        : `${node} was started without a vote, so no tie can go to it: name another node`
    },
    // The next view gives the tie breaker a vote if it has none.
    execute: (view) => (view.tieBreaker === node ? view : { ...view, tieBreaker: node }),
  }
}

export function withoutTieBreaker({ tieBreaker: _, ...view }: View): View {
  return view
}
