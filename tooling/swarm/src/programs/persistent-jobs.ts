/** Persistent locks that outlast their programs and nodes. Each has a name of its own, so the job knows its state. */
import { type Lock, OrphanNotFoundError } from '@holdfast/client'
import { Violation } from '../checkers/checker.ts'
import type { Job, JobContext } from './jobs.ts'
import { delay } from './virtual-system.ts'

const SPACE = 'persistent'

/** The locks whose call has resolved, and that no program has begun to unlock, each with its mode. */
type Promised = Map<string, 'PW' | 'EX'>

/** Takes a lock, perhaps converts it, and leaves it to the end of its session, or as an orphan. */
async function promise({ cluster, random }: JobContext, promised: Promised): Promise<void> {
  const [name, mode] = [random.hex16(), random.pick(['PW', 'EX'] as const)]
  const first = random.pick([mode, mode, 'NL', 'PR', 'EX'] as const)
  const persistent = first === mode || random.chance(1, 2)
  const lock = await cluster.lockspace(SPACE).acquire(name, { mode: first, persistent })
  const end = first === mode ? undefined : await lock.handle.convert(mode, { persistent: true })
  if (end !== undefined && end.outcome !== 'granted') return lock.release()
  promised.set(name, mode)
  if (random.chance(1, 2)) await lock.handle.unlock({ orphan: true })
}

async function assertBlocks(context: JobContext, promised: Promised, name: string): Promise<void> {
  const { cluster, checker } = context
  const rival = await cluster.lockspace(SPACE).tryAcquire(name, { mode: 'PR' })
  rival?.release()
  if (rival !== undefined && promised.has(name) && checker.keepsReservations)
    throw new Violation('programs', `a rival got the persistent lock ${name}`)
}

async function adopt(
  context: JobContext,
  name: string,
  mode: 'PW' | 'EX',
): Promise<Lock | undefined> {
  try {
    return await context.cluster.lockspace(SPACE).acquireOrphan(name, { mode })
  } catch (error) {
    if (!OrphanNotFoundError.is(error)) throw error
    return undefined
  }
}

export function createPersistentJob(): Job {
  const promised: Promised = new Map()
  return async (context) => {
    const { random, checker } = context
    if (promised.size < 12) await promise(context, promised)
    if (promised.size === 0) return
    const [name, mode] = random.pick([...promised])
    await assertBlocks(context, promised, name)
    const lock = random.chance(1, 3) ? await adopt(context, name, mode) : undefined
    if (lock === undefined) return
    await delay(random.below(random.pick([50, Math.ceil(checker.promiseMs)])))
    if (random.chance(1, 2)) return void (await lock.handle.unlock({ orphan: true }))
    promised.delete(name)
    await lock.unlock()
  }
}
