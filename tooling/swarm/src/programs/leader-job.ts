/** A leader holds one lock for long, and takes short locks at a steady rate, whether or not the earlier ones were granted. */
import { holding, type Job, take } from './jobs.ts'
import { delay } from './virtual-system.ts'

const SHORT_LOCKS = 200
/** So many requests come within the length of one lease. */
const PER_LEASE = 50

export const leader: Job = async (desk) => {
  const { cluster, ledger, process, random } = desk
  const space = cluster.lockspace('leader')
  const hold = async (work: () => Promise<unknown>): Promise<void> => {
    const key = `leader/${ledger.newOwner(process.program)}`
    await holding(desk, await take(desk, space, key, { mode: 'EX' }), work)
  }
  await hold(async () => {
    const holdMs = random.pick([2, 300])
    const tasks: Promise<void>[] = []
    while (tasks.length < SHORT_LOCKS && !process.isClosed) {
      tasks.push(hold(() => delay(random.below(holdMs))).catch(desk.judge))
      await delay(ledger.promiseMs / PER_LEASE)
    }
    await Promise.all(tasks)
  })
}
