import { NO_CUTS_MS } from '../../world/options.ts'
import { Holder } from '../script/holder.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'

/** Enough for the master to be the directory node of some. */
const NAMES = Array.from({ length: 8 }, (_, at) => `estate ${at}`)

/**
 * A client's persistent requests are held up on their way to the master. The client fails over, gets those locks,
 * unlocks them and closes, all before the link heals if nothing delays it. No orphan may stay.
 */
export const lateRequests: Schedule = inRounds({
  name: 'late-requests',
  prepare: (options) => ({
    ...staged(options, voters(3)),
    sessions: 'outlive',
    connectionMs: NO_CUTS_MS,
  }),
  lengthInLeases: 3,
  round(stage) {
    const { promiseMs, random, world } = stage
    const from = random.pick(stage.others())
    const master = random.pick(stage.others(from))
    const keeper = new Holder(stage, master, undefined)
    const holder = new Holder(stage, from, undefined)
    stage.after(0.3 * promiseMs, () => requestAll(keeper, { mode: 'NL' }))
    stage.after(0.6 * promiseMs, () => {
      const healsAt = world.simulation.now + promiseMs
      stage.loseLink({ from, to: master, until: () => world.simulation.now > healsAt })
      requestAll(holder, { mode: 'CR', persistent: true })
    })
    stage.after(0.7 * promiseMs, () => {
      holder.failOverTo(random.pick(stage.others(from, master)))
      finish(stage, holder)
    })
  },
})

function requestAll(holder: Holder, terms: Parameters<Holder['request']>[1]): void {
  holder.client.later(0, () => {
    for (const name of holder.client.trusted ? NAMES : []) holder.request(name, terms)
  })
}

function finish(stage: Stage, holder: Holder): void {
  const { client } = holder
  const hasAll = (): boolean => [...client.locks.values()].every(({ granted }) => granted)
  stage.when(hasAll, () => {
    client.later(0, () => holder.unlock())
    stage.when(
      () => client.locks.size === 0,
      () => client.later(0, () => client.close()),
    )
  })
}
