import {
  type OptionName,
  optionNames,
  type WorkloadOptions,
} from '../../client/behaviours/workload.ts'
import { runWithoutFaults, type Schedule, staged, voters } from '../script/schedule.ts'

/** Nothing fails, and all clients are of one kind. */
function quiet(
  name: string,
  workload: Partial<WorkloadOptions>,
  kind: 'worker' | 'ringer',
): Schedule {
  return {
    name,
    prepare(options) {
      const changed = { ...options.workload, ...workload }
      const count = kind === 'ringer' ? Math.max(4, changed.ringSize) : 8
      const clients = Array.from({ length: count }, (_, place) => {
        const [drawn] = options.clients
        const clock = {
          clockRate: drawn?.clockRate ?? 1,
          clockOffsetMs: drawn?.clockOffsetMs ?? 0,
        }
        return { name: `c${place + 1}`, ...clock, kind, place }
      })
      return {
        ...staged(options, voters(3)),
        clients,
        calm: true,
        workload: changed,
        faultMs: Math.max(options.faultMs, 8_000),
      }
    },
    run: runWithoutFaults,
  }
}

const noOptions = Object.fromEntries(optionNames.map((name) => [name, 0])) as Record<
  OptionName,
  number
>

const opened = { deadlockMs: 50, mastering: 'directory' } as const

/** Parties that wait for each other, on three nodes. */
export const quietRings: Schedule = quiet(
  'quiet-rings',
  { spaces: ['a'], opened, ringMs: 100, leaveShare: 0 },
  'ringer',
)

/** Locks on ranges of one resource that change and overlap. */
export const quietRanges: Schedule = quiet(
  'quiet-ranges',
  {
    spaces: ['a'],
    hotNames: 1,
    hotShare: 90,
    rangeShare: 95,
    ownerShare: 0,
    thinkMs: 40,
    holdMs: 50,
    locksMax: 5,
    modes: ['PR', 'CW', 'EX'],
  },
  'worker',
)

/** Conversions to stronger modes that block each other, without a deadlock search. */
export const quietConversions: Schedule = quiet(
  'quiet-conversions',
  {
    spaces: ['a'],
    hotNames: 1,
    hotShare: 90,
    rangeShare: 0,
    ownerShare: 0,
    opened: { deadlockMs: 0, mastering: 'directory' },
    thinkMs: 100,
    holdMs: 50,
    locksMax: 1,
    modes: ['CR', 'PR', 'PW', 'EX'],
    noQueueShare: 0,
    convertShare: 80,
    terms: { ...noOptions, alternatePR: 30, demote: 50 },
  },
  'worker',
)
