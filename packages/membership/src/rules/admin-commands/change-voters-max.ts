import { VOTERS_DEFAULT, VOTERS_MAX } from '../../model/limits.ts'
import type { CommandParser } from './command.ts'

/**
 * Changes the maximum number of voters. `electorate.ts` then chooses the next view's voters as it does when
 * nodes come and go, so this command needs no safety argument of its own.
 */
export const changeVotersMax: CommandParser = ([count = '', ...rest]) => {
  if (!/^\d{1,9}$/.test(count) || rest.length > 0) return undefined
  const votersMax = Number(count)
  const isAllowed = votersMax >= 1 && votersMax <= VOTERS_MAX
  return {
    isAboutVoters: true,
    isDone: (view) =>
      (view.votersMax ?? VOTERS_DEFAULT) === votersMax && view.voters.length <= votersMax,
    errorOf: () =>
      isAllowed ? undefined : `a cluster has 1 to ${VOTERS_MAX} voters, not ${count}`,
    execute: (view) => (view.votersMax === votersMax ? view : { ...view, votersMax }),
  }
}
