/**
 * A job in lockspaces whose rights come and go. It checks the rule of `rights.md`: without the right a program may always
 * give up, and never take. A `ForbiddenError` that this job does not catch fails the world.
 */
import { ForbiddenError, type Lock } from '@holdfast/client'
import type { Millis } from '@holdfast/primitives'
import { Violation } from '../checkers/checker.ts'
import { TEAM_SPACES } from './access-file.ts'
import { drawHoldMs, holding, type Job, type JobContext, take } from './jobs.ts'
import type { Entry } from './program-checker.ts'
import { delay } from './virtual-system.ts'

/** Where nothing fails, a node has cancelled a waiting call so soon, also that of a session which fails over. */
const CANCEL_MS: Millis = 1_500

/** Judges a call that takes something, and has just begun. Resolves with `undefined` when it is rightly forbidden. */
async function taking<Value>(
  { checker, process }: JobContext,
  space: string,
  call: Promise<Value>,
): Promise<Value | undefined> {
  const { access, now: since } = checker
  const { program, totalStalledMs } = process
  try {
    const value = await call
    if (access.hasDenied(program, space, since))
      throw new Violation('rights', `${program} took a lock in ${space} without the right`)
    const dueAt = checker.now - CANCEL_MS - (process.totalStalledMs - totalStalledMs)
    const isLate = checker.isFaultless && access.hasDenied(program, space, dueAt)
    if (isLate && !checker.mayHaveMissedCancel(dueAt))
      throw new Violation('rights', `a call of ${program} went on waiting in ${space}, and won`)
    return value
  } catch (error) {
    if (!ForbiddenError.is(error) || !access.mayHaveDenied(program, space, since)) throw error
    checker.counts.forbiddenCalls += 1
    return undefined
  }
}

async function convert(context: JobContext, space: string, entry: Entry<Lock>): Promise<void> {
  const { lock } = entry
  if (lock.mode === 'EX') await lock.convert(context.random.pick(['NL', 'PR']))
  else await taking(context, space, lock.convert('EX'))
  context.checker.granted(entry)
}

export const teamMember: Job = async (context) => {
  const { cluster, random } = context
  const space = random.pick(TEAM_SPACES)
  const key = `${space}/${random.pick(['a', 'a', 'a', 'b'])}`
  const options = { mode: random.pick(['PR', 'EX', 'EX'] as const), useValue: true }
  const entry = await taking(context, space, take(context, cluster.lockspace(space), key, options))
  if (entry === undefined) return
  await holding(context, entry, async () => {
    await delay(random.below(random.pick([300, 4_000, 4_000])))
    while (random.chance(1, 2)) {
      await convert(context, space, entry)
      await delay(drawHoldMs(random))
    }
  })
}
