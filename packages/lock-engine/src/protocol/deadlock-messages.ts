/**
 * The messages of distributed deadlock detection, which one node (the searcher) runs. The field `ask` is its
 * request id, echoed in the reply.
 *
 *     any node to searcher     due
 *     searcher to any node     looked, ask, check, victim
 *     any node to searcher     told (one or more, the last one marked), checked, ended
 *
 * All lists and strings are bounded, so that each message fits in a frame between nodes: 64 KiB, lists of
 * 1,024, and strings of 512 bytes.
 */
import {
  type Check,
  hasShape,
  isFlag,
  isListOf,
  isOpenUnion,
  isText,
  isUint,
} from '@holdfast/primitives/internal'
import type { CycleStep } from '../model/events.ts'
import { nameBytesMax } from '../model/limits.ts'
import type { LockId } from '../model/lock-id.ts'
import { taskLimits } from '../model/task-wait.ts'
import type {
  Blocker,
  LockVersion,
  Member,
  Party,
  QueuedCall,
  TaskCall,
  TaskSession,
  Wait,
} from './waits.ts'

/** The most locks in one `ask`, which then has no parties; and the most parties in one `due` or `ask`. */
export const waitsPerMessageMax = 1_000
export const partiesPerMessageMax = 200
export const locksPerCheckMax = 512
/** Maximum blockers listed for one queued call. More are sent as a blocker group. */
export const blockersPerWaitMax = 64
/** The most blockers in one `told`, and the most calls of the parties that were asked for. */
export const itemsPerReplyMax = 1_000
export const callsPerRequestMax = 16_000
/** An upper bound for the bytes of the calls and blockers in one `told`. */
export const replyBytesMax = 48_000

export const partyLengthMax = 65
export const waitTextMax = 160
export const blockerTextMax = 60
/** The bytes of one line of a cycle, and of all lines, in UTF-8. */
export const stepBytesMax = 500
export const cycleBytesMax = 2_000
export const stepsMax = 32

/** Stands for steps that a message leaves out. */
export const unknownCycle: readonly CycleStep[] = [{ at: 0 }]

/** A queued call. `by`: indexes into the message's `blockers`. */
export interface ReportedWait extends Wait {
  readonly by: readonly number[]
}

export type DeadlockMessage =
  /** These parties have had a new edge for some time. It begins or ends at a call that the sender masters. */
  | {
      readonly kind: 'deadlock-due'
      readonly parties: readonly Party[]
      readonly fresh: readonly Party[]
    }
  /**
   * The searcher has finished with the receiver's oldest `due`. `cut`: the search was incomplete, so report
   * the parties again.
   */
  | { readonly kind: 'deadlock-looked'; readonly cut: boolean }
  /**
   * Asks three things. Which of these calls wait, and for which locks? Which calls have these parties queued?
   * And which calls have the fresh parties queued, if they have another lock?
   */
  | {
      readonly kind: 'deadlock-ask'
      readonly ask: number
      readonly waits: readonly LockId[]
      /** The blockers include the task of each granted lock. */
      readonly withTasks?: boolean
      readonly parties: readonly Party[]
      readonly fresh: readonly Party[]
    }
  | {
      readonly kind: 'deadlock-told'
      readonly ask: number
      readonly waits: readonly ReportedWait[]
      readonly blockers: readonly Blocker[]
      readonly calls: readonly QueuedCall[]
      /** Indexes into the request's `fresh`: the parties that have another lock. */
      readonly busy: readonly number[]
      /** A session of the sender, and the joint party that it is a member of. */
      readonly member?: Member
      /** These two answer a question for the party `@`: all tasks. */
      readonly taskSessions?: readonly TaskSession[]
      readonly taskCalls?: readonly TaskCall[]
      /** The clock of the sender, whole ms. `waitedMs` counts back from it. */
      readonly now: number
      readonly last: boolean
      readonly cut: boolean
    }
  | {
      readonly kind: 'deadlock-check'
      readonly ask: number
      readonly locks: readonly LockVersion[]
      /** The versions are those of the receiver's `taskCalls`. */
      readonly ofTasks?: boolean
    }
  | {
      readonly kind: 'deadlock-checked'
      readonly ask: number
      readonly changed: readonly LockId[]
    }
  /** Ends this call as the victim, unless it has changed. */
  | {
      readonly kind: 'deadlock-victim'
      readonly ask: number
      readonly wait: LockVersion
      readonly cycle: readonly string[]
      readonly steps?: readonly CycleStep[]
    }
  | { readonly kind: 'deadlock-ended'; readonly ask: number; readonly denied: boolean }

const number = isUint()
const party = isText(partyLengthMax)
const parties = isListOf(party, partiesPerMessageMax)
const space = isText(nameBytesMax)
export const isCycleSteps: Check<readonly CycleStep[]> = isListOf(
  hasShape<CycleStep>({ at: number }, { space }),
  stepsMax,
)
const ref = { holder: number, lock: number }
const version = { ...ref, version: number }
const isRef = hasShape<LockId>(ref, {})
const isVersion = hasShape<LockVersion>(version, {})
const isBlocker = hasShape<Blocker>(
  { ...version, party, held: isFlag, words: isText(blockerTextMax) },
  {},
)
const isWait = hasShape<ReportedWait>(
  {
    ...version,
    party,
    priority: isUint(255),
    waitedMs: number,
    isDue: isFlag,
    words: isText(waitTextMax),
    by: isListOf(isUint(itemsPerReplyMax - 1), blockersPerWaitMax),
  },
  { space },
)
const isQueuedCall = hasShape<QueuedCall>({ lock: number, master: number }, {})
const isTaskSession = hasShape<TaskSession>({ session: number, program: party }, {})
const holds = isListOf(number, taskLimits.holdsMax)
const isTaskCall = hasShape<TaskCall>(
  { lock: number, master: number, program: party, version: number, holds, mayFail: isFlag },
  { proven: number },
)

const isMessage = isOpenUnion<DeadlockMessage>({
  'deadlock-due': [{ parties, fresh: parties }, {}],
  'deadlock-looked': [{ cut: isFlag }, {}],
  'deadlock-ask': [
    { ask: number, waits: isListOf(isRef, waitsPerMessageMax), parties, fresh: parties },
    { withTasks: isFlag },
  ],
  'deadlock-told': [
    {
      ask: number,
      waits: isListOf(isWait, waitsPerMessageMax),
      blockers: isListOf(isBlocker, itemsPerReplyMax),
      calls: isListOf(isQueuedCall, itemsPerReplyMax),
      busy: isListOf(isUint(partiesPerMessageMax - 1), partiesPerMessageMax),
      now: number,
      last: isFlag,
      cut: isFlag,
    },
    {
      member: hasShape<Member>({ party, joint: party }, {}),
      taskSessions: isListOf(isTaskSession, taskLimits.perMessageMax),
      taskCalls: isListOf(isTaskCall, taskLimits.perMessageMax),
    },
  ],
  'deadlock-check': [
    { ask: number, locks: isListOf(isVersion, locksPerCheckMax) },
    { ofTasks: isFlag },
  ],
  'deadlock-checked': [{ ask: number, changed: isListOf(isRef, locksPerCheckMax) }, {}],
  'deadlock-victim': [
    { ask: number, wait: isVersion, cycle: isListOf(isText(stepBytesMax), stepsMax) },
    { steps: isCycleSteps },
  ],
  'deadlock-ended': [{ ask: number, denied: isFlag }, {}],
})

export function isDeadlockMessage(value: unknown): value is DeadlockMessage {
  return isMessage(value)
}
