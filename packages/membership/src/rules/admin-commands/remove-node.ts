import { isNodeName } from '@holdfast/primitives/internal'
import { namesOf } from '../../model/cluster-precedence.ts'
import { memberOf } from '../../model/view.ts'
import { withoutTieBreaker } from './change-tie-breaker.ts'
import type { CommandParser } from './command.ts'

/** Takes the vote of a node that will not come back, so that the others do not need it for a quorum. */
export const removeNode: CommandParser = ([node, ...rest]) => {
  if (!isNodeName(node) || rest.length > 0) return undefined
  return {
    isAboutVoters: true,
    usageErrorIn(view) {
      const isKnown = view.tieBreaker === node || namesOf(view).has(node)
      return isKnown ? undefined : `the cluster knows no node ${node}`
    },
    isDone: (view) =>
      memberOf(view, node) === undefined &&
      view.tieBreaker !== node &&
      view.voters.every((voter) => voter.node !== node),
    errorOf: (view) => memberOf(view, node) && `${node} is a member of the cluster: stop it first`,
    execute(view) {
      const base = view.tieBreaker === node ? withoutTieBreaker(view) : view
      return { ...base, voters: view.voters.filter((voter) => voter.node !== node) }
    },
  }
}
