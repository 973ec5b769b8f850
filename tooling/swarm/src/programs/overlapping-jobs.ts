/**
 * Jobs whose calls overlap, as when a blocking callback releases a lock that is converting. The responses are
 * often lost.
 */
import type { LockHandle } from '@holdfast/client'
import { Violation } from '../checkers/checker.ts'
import { drawHoldMs, type Job, type JobContext } from './jobs.ts'
import type { Entry } from './program-checker.ts'
import { delay } from './virtual-system.ts'

const NAMES = ['a', 'b']

/** Requests a lock, which the checker tracks from its grant on. */
function enqueue(
  { cluster, checker, process }: JobContext,
  key: string,
  options: { readonly mode: 'CR' | 'PR' | 'EX'; readonly parent?: LockHandle },
): Entry<LockHandle> {
  const lock: LockHandle = cluster.lockspace('overlap').enqueue({
    name: key.slice(key.lastIndexOf('/') + 1),
    alone: true,
    useValue: true,
    ...options,
    onCompletion({ of, outcome }) {
      checker.note(process.program, 'hears', { key, of, outcome })
      if (outcome !== 'granted' || !lock.held) return
      if (of === 'request') checker.enter(entry)
      else checker.granted(entry)
    },
  })
  const entry = { process, key, lock }
  return entry
}

/** Converts up, and gives the lock up again before the answer. */
export const convertThenRelease: Job = async (context) => {
  const { checker, random } = context
  const entry = enqueue(context, `overlap/${random.pick(NAMES)}`, { mode: 'PR' })
  const { lock } = entry
  if ((await lock.completion).outcome !== 'granted') return
  await delay(drawHoldMs(random) / 10)
  const wasLost = !lock.held
  const up = lock.convert('EX', { timeoutMs: 1 + random.below(1_000) })
  const isUnlock = random.chance(1, 2)
  if (isUnlock) checker.leave(entry)
  const down = isUnlock ? lock.unlock({ value: Uint8Array.of(1) }) : lock.convert('NL')
  context.mayCut()
  const [{ outcome }] = await Promise.all([up, down])
  if (wasLost && outcome === 'granted')
    throw new Violation('programs', `${context.process.program} has converted a lost lock`)
  // A refused call leaves the lock to its program.
  if (isUnlock && lock.held) checker.enter(entry)
  await delay(drawHoldMs(random) / 10)
  checker.leave(entry)
  await lock.unlock()
}

/** Unlocks all descendants of a lock, and requests a new child before the response. */
export const pruner: Job = async (context) => {
  const { checker, random } = context
  const top = enqueue(context, 'overlap/top', { mode: 'CR' })
  const below = (): Entry<LockHandle> =>
    enqueue(context, `overlap/top/${random.pick(NAMES)}`, { mode: 'EX', parent: top.lock })
  if ((await top.lock.completion).outcome !== 'granted' || !top.lock.held) return
  const old = below()
  await delay(drawHoldMs(random) / 10)
  if (!top.lock.held) return
  const pruning = top.lock.unlock({ subtree: 'below' })
  const young = below()
  context.mayCut()
  await Promise.all([pruning, old.lock.completion, young.lock.completion])
  await delay(drawHoldMs(random) / 10)
  checker.leave(top)
  await top.lock.unlock({ subtree: 'with' })
}
