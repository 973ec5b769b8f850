/** Decides which locks and calls form edges of the wait-for graph, and which party each belongs to. */

import type { MasterCopy, WantingCopy } from '../master/resource.ts'
import { isOrphan, isRetained } from '../master/survival.ts'
import { flag, has } from '../model/flags.ts'
import { deadlockMsDefault } from '../model/limits.ts'
import type { Blocker, Party } from '../protocol/waits.ts'
import { taskPrefix } from './graph.ts'

export function partyOf(copy: MasterCopy): Party {
  const { owner, holder, session, sessionLock, traits } = copy
  if (owner !== undefined) return `=${owner}`
  // An orphan's session may still be open, but its waits do not delay the orphan's release.
  const isAlone = has(traits, flag.alone) || isOrphan(copy)
  return isAlone ? `${holder}/${session}/${sessionLock}` : `${holder}/${session}`
}

/** True when the call is queued and counts as waiting. */
export function countsAsWaiter(copy: MasterCopy): copy is WantingCopy {
  const { placed, wanted, resource } = copy
  if (!placed || wanted === undefined || resource.tree.state !== 'open') return false
  const { flags, deadlockMs = deadlockMsDefault } = wanted
  return deadlockMs !== 0 && !has(flags, flag.noDeadlockWait)
}

/**
 * True if the lock counts as a blocker. A failed node's retained lock does not, because recovery resolves
 * it.
 */
export function countsAsBlocker(copy: MasterCopy): boolean {
  return !(isRetained(copy) || has(copy.traits, flag.noDeadlockBlock))
}

export function blockerOf(copy: MasterCopy, held: boolean): Blocker {
  const { holder, lock, version } = copy
  const words = held ? describeHolder(copy) : describeQueued(copy)
  return { holder, lock, version, party: partyOf(copy), held, words }
}

/** The task that holds a granted lock, as a blocker. No task holds an orphan. */
export function tasksOf(copy: MasterCopy): readonly Blocker[] {
  const party = `${taskPrefix}${copy.holder}/${copy.session}/${copy.sessionLock}`
  return isOrphan(copy) ? [] : [{ ...blockerOf(copy, true), party }]
}

function describeHolder({ granted, wanted }: MasterCopy): string {
  return wanted === undefined
    ? `holds in ${granted}`
    : `holds in ${granted} and wants in ${wanted.mode}`
}

function describeQueued(copy: MasterCopy): string {
  return copy.granted === undefined
    ? `wants in ${copy.wanted?.mode} before it`
    : describeHolder(copy)
}
