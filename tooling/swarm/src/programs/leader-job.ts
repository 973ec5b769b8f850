/** A leader holds one lock for long, and takes short locks at a steady rate, whether or not the earlier ones were granted. */
import { holding, type Job, type JobContext, take } from './jobs.ts'
import { delay } from './virtual-system.ts'

const SHORT_LOCKS = 200
/** So many requests come within the length of one lease. */
const PER_LEASE = 50
/** Enough requests to make the program dial each node to which it has no link. */
const BURST = 40
/** Some locks outlast a recovery. A link without locks would merely close when its node fails. */
const LONG_ONE_IN = 10

/** Rests while the lease of a node runs out, until only its last moments are left. Returns false when no lease does so. */
async function awaitLastMoments({ checker, random }: JobContext): Promise<boolean> {
  const lastMs = 100 + random.below(250)
  const runsOut = (): boolean =>
    checker.shortestLeaseMs > lastMs && checker.shortestLeaseMs < 0.6 * checker.promiseMs
  if (checker.shortestLeaseMs < 0.4 * checker.promiseMs || !runsOut()) return false
  for (let ms = 0; ms < checker.promiseMs && runsOut(); ms += 10) await delay(10)
  return true
}

export const leader: Job = async (context) => {
  const { cluster, checker, process, random } = context
  const space = cluster.lockspace('leader')
  const hold = async (work: () => Promise<unknown>): Promise<void> => {
    const key = `leader/${checker.newOwner(process.program)}`
    await holding(context, await take(context, space, key, { mode: 'EX' }), work)
  }
  await hold(async () => {
    const holdMs = random.pick([2, 300])
    const tasks: Promise<void>[] = []
    const ask = (): void => {
      const forMs = random.chance(1, LONG_ONE_IN) ? 3 * checker.promiseMs : random.below(holdMs)
      tasks.push(hold(() => delay(forMs)).catch(context.checkError))
    }
    const rests = random.chance(2, 3)
    while (tasks.length < SHORT_LOCKS && !process.isClosed) {
      const count = rests && (await awaitLastMoments(context)) ? BURST : 1
      for (let made = 0; made < count; made += 1) ask()
      await delay(checker.promiseMs / PER_LEASE)
    }
    await Promise.all(tasks)
  })
}
