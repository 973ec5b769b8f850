/** Parses the flags of `holdfast run`. An invalid flag fails the command before it takes a lock. */

import type { LockMode, RangeLike } from '@holdfast/client'
import type { RunName } from '@holdfast/client/internal'
import { Fault, rangeKind, readRange } from '@holdfast/lock-engine/internal/script'
import { parseDuration, readSessionTimeout } from '../../../io/duration.ts'
import { EXIT, usageError } from '../../../io/exit-code.ts'
import { assertName, shortName } from '../../../io/name-argument.ts'
import { wholeNumber } from '../../../io/whole-number.ts'
import { assertNoRelativePath, realPathOf } from './file.ts'

/** The flags as text. */
export interface RunFlags {
  readonly file?: boolean
  readonly fcntl?: boolean
  readonly start?: string
  readonly length?: string
  readonly space?: string
  /** That of the holder, not of the lock. */
  readonly name?: string
  readonly mode?: string
  readonly shared?: boolean
  readonly exclusive?: boolean
  readonly range?: string
  readonly slots?: string
  readonly every?: string
  readonly tick?: string
  readonly atLeast?: string
  readonly wait?: string
  readonly nonblock?: boolean
  readonly conflictExitCode?: string
  readonly grace?: string
  readonly sessionTimeout?: string
  readonly leaveRunning?: boolean
  readonly verbose?: boolean
}

export interface RunOptions {
  /** The name of the lock, shortened if it is long. */
  readonly name: string
  readonly wholeName: string
  /** With `--fcntl`, the path as the user gave it. The lock gets its name when that file is open. */
  readonly inodeOf: string | undefined
  readonly space: string
  readonly mode: LockMode
  readonly range: RangeLike | undefined
  /** How many commands may run at a time. `undefined`: one. */
  readonly slots: number | undefined
  /** Names the run if the command is a job, as of `runOnce`. */
  readonly job: RunName | undefined
  readonly noWait: boolean
  /** How long the command waits for the lock and its cluster. `undefined`: for ever. */
  readonly waitMs: number | undefined
  /** The exit code when another program has the lock. */
  readonly busyCode: number
  readonly graceMs: number | undefined
  readonly sessionTimeoutMs?: number
  readonly leavesRunning: boolean
  readonly isVerbose: boolean
}

export function readRunFlags(given: string, flags: RunFlags): RunOptions {
  const isFcntl = flags.fcntl === true || (flags.start ?? flags.length) !== undefined
  const { space = isFcntl ? 'files' : 'default', wait, range, conflictExitCode: busyCode } = flags
  assertName('--space', space)
  const options = {
    space,
    inodeOf: isFcntl ? given : undefined,
    mode: readMode(flags),
    range: readBytes(flags) ?? (range === undefined ? undefined : readPart(range)),
    slots: readSlots(flags),
    job: readJob(flags),
    noWait: flags.nonblock === true,
    waitMs: wait === undefined ? undefined : readWait(wait),
    busyCode:
      busyCode === undefined
        ? EXIT.busy
        : wholeNumber('--conflict-exit-code', busyCode.replace(/^\s*\+?/, ''), 0, 255),
    graceMs: flags.grace === undefined ? undefined : parseDuration('--grace', flags.grace),
    ...readSessionTimeout(flags.sessionTimeout),
    leavesRunning: flags.leaveRunning === true,
    isVerbose: flags.verbose === true,
  }
  assertJobLock(options)
  if (isFcntl) assertFileLock(options)
  else if (flags.file !== true) assertNoRelativePath(given)
  // Last, so that a usage error creates no file.
  const wholeName = flags.file === true && !isFcntl ? realPathOf(given) : given
  const name = shortName(wholeName, options.slots === undefined ? 0 : SLOT_BYTES)
  assertName('the lock', name)
  return { ...options, name, wholeName }
}

/** The semaphore recipe appends at most this many bytes to a name. */
const SLOT_BYTES = '/1000'.length

/** `flock` accepts seconds in any numeric notation, such as `5.`, `+5` and `5e-1`. */
function readWait(text: string): number {
  const seconds = text.trim() === '' ? Number.NaN : Number(text)
  return seconds >= 0 ? seconds * 1_000 : parseDuration('--wait', text)
}

const modes: readonly LockMode[] = ['NL', 'CR', 'CW', 'PR', 'PW', 'EX']

function readMode({ mode: text, shared = false, exclusive }: RunFlags): LockMode {
  if (exclusive === true && text !== undefined) {
    throw usageError('--exclusive and --mode do not go together: give one of them')
  }
  if (text === undefined) return shared ? 'PR' : 'EX'
  if (shared) throw usageError('--shared and --mode do not go together: give one of them')
  const mode = modes.find((one) => one === text.toUpperCase())
  if (mode !== undefined) return mode
  throw usageError(`--mode ${text} must be one of ${modes.join(', ')}`)
}

function readPart(text: string): RangeLike {
  try {
    const range = readRange(text)
    if (range.start <= range.end) return range
  } catch (error) {
    if (!Fault.is(error)) throw error
  }
  throw usageError(`--range ${text} is no range: ${rangeKind.hint}`)
}

/** The size of the largest file, as in `fileLocks`. */
const SIZE_MAX = 2n ** 63n

/** `--start` and `--length` as in `fcntl`, where a length of 0 goes to the end. */
function readBytes({ start, length, range }: RunFlags): RangeLike | undefined {
  if (start === undefined && length === undefined) return undefined
  if (range !== undefined) {
    throw usageError('--range does not go together with --start and --length: give one of them')
  }
  const first = readOffset('--start', start ?? '0')
  const behind = first + readOffset('--length', length ?? '0')
  if (first >= SIZE_MAX || behind > SIZE_MAX) {
    throw usageError('--start and --length reach beyond 2^63 bytes: give smaller numbers')
  }
  return readPart(`${first}-${behind === first ? 'max' : behind - 1n}`)
}

function readOffset(flag: string, text: string): bigint {
  // `flock` reads a number that begins with 0 as octal.
  if (/^(0|[1-9]\d*)$/.test(text)) return BigInt(text)
  throw usageError(`${flag} ${text} must be a number of bytes, without a unit or a leading 0`)
}

function readJob({ every, tick, atLeast }: RunFlags): RunName | undefined {
  if ([every, tick, atLeast].filter((flag) => flag !== undefined).length > 1)
    throw usageError('--every, --tick and --at-least do not go together: give one of them')
  if (tick === '') throw usageError('--tick is empty: give the name or planned time of the run')
  if (tick !== undefined) return { tick }
  if (every === undefined) {
    const atLeastMs = parseDuration('--at-least', atLeast ?? '0')
    return atLeastMs > 0 ? { atLeastMs } : undefined
  }
  const everyMs = Math.round(parseDuration('--every', every))
  if (Number.isSafeInteger(everyMs) && everyMs > 0) return { everyMs }
  throw usageError(`--every ${every} is no period: give a time such as 1h or 1d`)
}

/** The marker of a job stands for its whole name. */
function assertJobLock({ job, mode, slots, range }: Omit<RunOptions, 'name' | 'wholeName'>): void {
  if (job === undefined || (mode === 'EX' && slots === undefined && range === undefined)) return
  throw usageError(
    'a job of --every, --tick or --at-least has a whole, exclusive lock: leave --shared, --mode, --slots and ranges out, and give each job a name of its own',
  )
}

/** `fileLocks` knows only readers and writers. */
function assertFileLock({ mode, slots }: Pick<RunOptions, 'mode' | 'slots'>): void {
  if (slots === undefined && (mode === 'PR' || mode === 'EX')) return
  throw usageError('--fcntl locks a file with -s or -x: leave --slots and --mode out')
}

/** The semaphore recipe takes its own locks, which are exclusive and have no range. */
function readSlots({ slots: text, mode, shared, range }: RunFlags): number | undefined {
  if (text === undefined) return undefined
  if (mode !== undefined || shared === true || range !== undefined) {
    throw usageError('--slots does not go together with --mode, --shared and --range')
  }
  return wholeNumber('--slots', text, 1, 1_000)
}
