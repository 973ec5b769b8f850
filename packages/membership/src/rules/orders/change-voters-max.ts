import { VOTERS_DEFAULT, VOTERS_MAX } from '../../model/limits.ts'
import type { OrderReader } from './order.ts'

/**
 * Changes the largest number of voters. The order changes the number alone: `electorate.ts` then chooses
 * the voters of the next view, as it does when nodes come and go. So the order needs no proof of its own.
 */
export const changeVotersMax: OrderReader = ([count = '', ...rest]) => {
  if (!/^\d{1,9}$/.test(count) || rest.length > 0) return undefined
  const votersMax = Number(count)
  const isAllowed = votersMax >= 1 && votersMax <= VOTERS_MAX
  return {
    isAboutVoters: true,
    isDone: (view) =>
      (view.votersMax ?? VOTERS_DEFAULT) === votersMax && view.voters.length <= votersMax,
    faultOf: () =>
      isAllowed ? undefined : `a cluster has 1 to ${VOTERS_MAX} voters, not ${count}`,
    carryOut: (view) => (view.votersMax === votersMax ? view : { ...view, votersMax }),
  }
}
