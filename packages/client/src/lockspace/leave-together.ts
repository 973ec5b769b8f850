/**
 * Leaves a lockspace in all of these sessions, or in none. A node checks only its own session, and frees that
 * one's NL locks at once. So the client checks the locks of all sessions at one instant, and no later call or
 * grant changes the decision.
 */
import { leaveError } from '@holdfast/lock-engine/internal'
import { CallRefusedError } from '../base/errors.ts'
import type { Session } from '../session/session.ts'

export async function leaveTogether(
  sessions: readonly Session[],
  space: string,
  force: 'unused' | 'idle',
  leaveIn: (session: Session) => Promise<void>,
): Promise<void> {
  // An earlier unlock counts, and so does an earlier request that is granted at once.
  const resumes = await Promise.all(sessions.map((one) => one.pause(space)))
  try {
    const live = sessions.filter(({ ended }) => ended === undefined)
    const uses = live.map(({ holdings }) => holdings.useOf(space))
    const sum = (count: 'all' | 'used'): number => uses.reduce((all, use) => all + use[count], 0)
    const refusal = leaveError(force, sum('all'), sum('used'))
    if (refusal !== undefined) throw new CallRefusedError('leave-space', refusal)
    await Promise.all(live.map(leaveIn))
  } finally {
    for (const resume of resumes) resume()
  }
}
