import type { LedgerEntry } from '@holdfast/lock-engine/internal'
import type { Incarnation } from '@holdfast/primitives'
import type { LockMode } from '@holdfast/session/internal'
import { DefaultMap } from '../base/default-map.ts'
import { type Checker, Violation } from './checker.ts'
import { areCompatible } from './lock-modes.ts'

const NAME = 'blocking-notices'

interface LockRecord {
  readonly notify: boolean
  /** The granted mode, by the completions. */
  mode: LockMode | undefined
  /**
   * The mode that an open conversion wants. When other calls wait for that conversion, the notice names this
   * mode.
   */
  wanted: LockMode | undefined
}

/**
 * A node sends a blocking notice only to a holder that asked for notices. The notice names a mode that
 * conflicts with the holder's mode at that moment.
 */
export function createBlockingNotices(): Checker {
  const processes = new DefaultMap<Incarnation, Map<string, LockRecord>>(() => new Map())
  /** Pending unlocks of a lock's descendants only: the lock itself stays. */
  const below = new Set<string>()
  return {
    name: NAME,
    onCall({ process, session, call }) {
      const locks = processes.of(process.incarnation)
      if (call.kind === 'reclaim') noteReclaimed(locks, session, call.entries)
      if (!('lock' in call)) return
      const key = `${session}/${call.lock}`
      if (call.kind === 'request' || call.kind === 'adopt') {
        locks.set(key, { notify: call.notify, mode: undefined, wanted: call.mode })
        return
      }
      if (call.kind === 'unlock' && call.subtree === 'below') {
        below.add(`${process.incarnation}/${session}/${call.call}`)
      }
      const record = locks.get(key)
      if (call.kind === 'convert' && record !== undefined) record.wanted = call.mode
    },
    onEvent({ process, session, event }) {
      const locks = processes.of(process.incarnation)

      if (event.kind !== 'completion' && event.kind !== 'blocking') return
      const key = `${session}/${event.lock}`
      const record = locks.get(key)
      if (event.kind === 'blocking') {
        check(record, event.mode, `lock ${event.lock} of session ${session} of ${process.node}`)
      } else if (record !== undefined) {
        const stays = below.delete(`${process.incarnation}/${session}/${event.call}`)
        if (event.outcome === 'unlocked' && !stays) locks.delete(key)
        else if (event.mode !== undefined) record.mode = event.mode
      }
    },
    onEnd: ({ process }) => void processes.delete(process.incarnation),
  }
}

function check(record: LockRecord | undefined, mode: LockMode, who: string): void {
  if (record?.mode === undefined) {
    throw new Violation(NAME, `${who} was told that it blocks, and it is not granted`)
  }
  if (!record.notify) throw new Violation(NAME, `${who} was told that it blocks, and did not ask`)
  if (!areCompatible(record.mode, mode) || record.wanted === mode) return
  throw new Violation(NAME, `${who} has ${record.mode} and was told that it blocks ${mode}`)
}

function noteReclaimed(
  locks: Map<string, LockRecord>,
  session: number,
  entries: readonly LedgerEntry[],
): void {
  for (const { lock, notify, mode } of entries)
    locks.set(`${session}/${lock}`, { notify, mode, wanted: mode })
}
