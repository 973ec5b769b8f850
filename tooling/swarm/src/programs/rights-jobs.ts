/**
 * A job in lockspaces whose rights come and go. It checks the rule of `rights.md`: without the right a program may always
 * give up, and never take. A `ForbiddenError` that this job does not catch fails the world.
 */
import { ForbiddenError, type Lock } from '@holdfast/client'
import type { Millis } from '@holdfast/primitives'
import { Violation } from '../checkers/checker.ts'
import { TEAM_SPACES } from './access-file.ts'
import { type Desk, drawHoldMs, holding, type Job, take } from './jobs.ts'
import type { Entry } from './ledger.ts'
import { delay } from './virtual-system.ts'

/** Where nothing fails, a node has cancelled a waiting call so soon, also that of a session which moves. */
const CANCEL_MS: Millis = 1_500

/** Judges a call that takes something, and has just begun. Resolves with `undefined` when it is rightly forbidden. */
async function taking<Value>(
  { ledger, process }: Desk,
  space: string,
  call: Promise<Value>,
): Promise<Value | undefined> {
  const { access, now: since } = ledger
  const { program, stoodMs } = process
  try {
    const value = await call
    if (access.hasDenied(program, space, since))
      throw new Violation('rights', `${program} took a lock in ${space} without the right`)
    const lateMs = CANCEL_MS + process.stoodMs - stoodMs
    if (ledger.isFaultless && access.hasDenied(program, space, ledger.now - lateMs))
      throw new Violation('rights', `a call of ${program} went on waiting in ${space}, and won`)
    return value
  } catch (error) {
    if (!ForbiddenError.is(error) || !access.mayHaveDenied(program, space, since)) throw error
    ledger.counts.forbiddenCalls += 1
    return undefined
  }
}

async function convert(desk: Desk, space: string, entry: Entry<Lock>): Promise<void> {
  const { lock } = entry
  if (lock.mode === 'EX') await lock.convert(desk.random.pick(['NL', 'PR']))
  else await taking(desk, space, lock.convert('EX'))
  desk.ledger.granted(entry)
}

export const teamMember: Job = async (desk) => {
  const { cluster, random } = desk
  const space = random.pick(TEAM_SPACES)
  const key = `${space}/${random.pick(['a', 'a', 'a', 'b'])}`
  const options = { mode: random.pick(['PR', 'EX', 'EX'] as const), useValue: true }
  const entry = await taking(desk, space, take(desk, cluster.lockspace(space), key, options))
  if (entry === undefined) return
  await holding(desk, entry, async () => {
    await delay(random.below(random.pick([300, 4_000, 4_000])))
    while (random.chance(1, 2)) {
      await convert(desk, space, entry)
      await delay(drawHoldMs(random))
    }
  })
}
