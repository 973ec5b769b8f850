/** The sentences of `holdfast why`. They advise taking a lock only in a deadlock, from an orphan, or for a failed job. */
import type { LockReport } from '@holdfast/client'
import { reservedFor } from '@holdfast/client/internal'
import {
  type Circle,
  isAuxiliary,
  isMoving,
  isOwn,
  type Kind,
  keyOfSession,
  kindOf,
  nameOfSession,
  type Path,
  rowKeyOf,
  rowNameOf,
  type Summary,
  type Survey,
  semaphoreOf,
  shownName,
  summaryOf,
  usageOf,
} from '@holdfast/console/internal'
import { releaseCommand } from '../../io/format-lock.ts'
import { formatMillis } from '../../io/table.ts'
import { describeSemaphore, rangeOf, whoHas, whose, whoWants } from './show.ts'

/** A step of the explanation: a lock that blocks the last one, and the lock that its program waits for. */
export interface Step {
  readonly holder: LockReport
  /** Set if that lock blocks only by being ahead in the queue. */
  readonly isAhead?: true
  /** How many other holders of the same name also block it. */
  readonly others: number
  /** False for an orphan, and for a lock whose session has no connection any more. */
  readonly isConnected: boolean
  /** Present when the session may wait in lockspaces that the user may not read. */
  readonly isHidden?: true
  readonly waitsFor?: LockReport
  /** True if `waitsFor` is known to be a call of the holder's task, owner or command. */
  readonly isSameTask?: boolean
}

export interface Explanation {
  readonly sentences: readonly string[]
  readonly advice?: string
}

/** How many programs in a semaphore are named. */
const PROGRAMS_MAX = 10
const IN_TURN = 'Callers are served in turn, as slots become free.'

/** What ends the wait for a recipe, where that is not simply the end of the holder's work. */
const ENDS: Partial<Record<Kind, string>> = {
  semaphore: IN_TURN,
  election: 'That program is the leader. Other candidates stand by until its term ends.',
  runOnce: 'That program runs the job, or keeps others from repeating it for `atLeastMs`.',
}

/** The programs in one queue or semaphore that have no connection. */
export interface Disconnected {
  readonly first: LockReport
  readonly programs: number
}

export function describeDisconnected(rows: readonly Disconnected[]): readonly string[] {
  return rows.flatMap(({ first, programs }) => [
    programs === 1
      ? `${whose(first)} has a place at ${rowNameOf(first)}, but has died or lost its connection.`
      : `${programs} programs have places at ${rowNameOf(first)}, but have died or lost their connections, such as ${whose(first)}.`,
    'Such a place blocks others until its session times out, within some seconds.',
  ])
}

export const explainSemaphore: typeof explain = (steps, path, named, survey) => {
  const { locks } = named
  const lines = describeSemaphore(locks, PROGRAMS_MAX)
  if (lines === undefined) return explain(steps, path, named, survey)
  const { holders = 0, slots = 0, waiting = 0 } = summaryOf(locks) ?? {}
  if (holders < slots && waiting === 0) return { sentences: [...lines, 'A slot is free.'] }
  if (steps[0]?.waitsFor === undefined)
    return { sentences: [...lines, ...describeTurn(locks, holders < slots), IN_TURN] }
  // Without its row, the first step does not describe the semaphore again.
  const key = rowKeyOf(steps[0].holder)
  const contended = survey.contended.filter((row) => row.key !== key)
  const rest = explain(steps.with(0, { ...steps[0], others: 0 }), path, named, {
    ...survey,
    contended,
  })
  return { ...rest, sentences: [...lines, ...rest.sentences] }
}

/** Names the caller that keeps a free slot from the others. */
function describeTurn(locks: readonly LockReport[], hasFreeSlot: boolean): readonly string[] {
  const inside = new Set(locks.filter((lock) => !isAuxiliary(lock)).map(keyOfSession))
  const next = locks.find((lock) => lock.granted && !inside.has(keyOfSession(lock)))
  return hasFreeSlot && next ? [`It is the turn of ${whose(next)}, which has no slot yet.`] : []
}

export function explain(
  steps: readonly Step[],
  { isCircle, back }: Omit<Path, 'steps'>,
  { shown, locks }: { readonly shown: string; readonly locks: readonly LockReport[] },
  { circles, contended }: Survey,
): Explanation {
  const last = steps.at(-1)
  if (last === undefined) return { sentences: [`Nothing blocks ${shown}: it can be had.`] }
  const rows = new Map(contended.map((row) => [row.key, row]))
  const cycle = isCircle && circles.find((one) => one.some(({ call }) => call === back))
  const end = cycle
    ? describeCycle(cycle, rows)
    : describeEnd(last, rows.get(rowKeyOf(last.holder)) ?? summaryOf(locks))
  const chain = steps.flatMap((step) => describeStep(step, rows.get(rowKeyOf(step.holder))))
  return { ...end, sentences: [...chain, ...end.sentences] }
}

function describeCycle(cycle: Circle, rows: ReadonlyMap<string, Summary>): Explanation {
  const sentences = [
    `This is a cycle${isOwn(cycle) ? ' within one program' : ''}, a deadlock: it lasts until one of these calls gives up.`,
    ...(cycle.some(({ call }) => call.taskHolds?.length)
      ? ['With `detectDeadlocks: true` in `connect`, the cluster ends such a call itself.']
      : []),
  ]
  // `release` takes a lock from all of its holders, and those outside the cycle may be healthy.
  const held = cycle.map(({ blocker }) => blocker).filter(({ granted }) => granted)
  const inCycle = Map.groupBy(held, rowKeyOf)
  const lock = held.findLast(
    (one) =>
      semaphoreOf(one) || rows.get(rowKeyOf(one))?.holders === inCycle.get(rowKeyOf(one))?.length,
  )
  if (lock) return { sentences, advice: `To break it: ${releaseCommand(lock.resource)}` }
  return {
    sentences: [
      ...sentences,
      'Others share these locks. To break it, restart a program of the cycle.',
    ],
  }
}

function describeStep(step: Step, row: Summary | undefined): readonly string[] {
  const { holder, isAhead, others, waitsFor } = step
  const name = shownName(holder)
  if (isAhead) return [`${name} is wanted first by ${whoWants(holder)}.`]
  const wait = waitsFor === undefined ? [] : [describeWait(step, waitsFor)]
  const held = `${name} is held by ${whoHas(holder)}`
  if (row?.kind === 'semaphore')
    return [`${shownName(row)} is a semaphore: ${usageOf(row)}.`, `${held}.`, ...wait]
  return [`${held}${others > 0 ? `, and by ${others} more` : ''}.`, ...wait]
}

function describeWait({ holder, isSameTask }: Step, call: LockReport): string {
  const semaphore = semaphoreOf(call)
  const wanted = semaphore ? 'a slot of' : `${call.wanted}${rangeOf(call)} on`
  const what = `for ${wanted} ${rowNameOf(call)} (${formatMillis(call.forMs)} so far)`
  if (!isSameTask) return `  That program also waits ${what}, perhaps in another task.`
  if (keyOfSession(call) === keyOfSession(holder))
    return `  ${whose(holder)} waits itself, ${what}.`
  return `  Its ${call.owner === undefined ? 'command,' : 'owner, in'} ${whose(call)}, waits ${what}.`
}

function describeEnd(step: Step, row: Summary | undefined): Explanation {
  const { holder, isAhead } = step
  if (isAhead) return { sentences: [] }
  const reserved = reservedFor(holder)
  if (reserved === 'a runOnce marker') return { sentences: [] }
  if (reserved !== undefined)
    return {
      sentences: [
        'The lock is on its way to another program, until the ticket is redeemed or expires.',
      ],
    }
  if (holder.orphan !== true) return { sentences: describeHolder(step, row) }
  const sentences = ['An orphan stays until a program adopts it.']
  // `release` would also take an NL lock of this name, and the locks below that.
  if (row?.holders !== 1) return { sentences }
  return { sentences, advice: `If none will: ${releaseCommand(holder.resource)}` }
}

function describeHolder(
  { holder, isConnected, isHidden, waitsFor }: Step,
  row: Summary | undefined,
): readonly string[] {
  if (isHidden) return [`  ${whose(holder)} waits for no lock that you may read.`]
  if (!isConnected) {
    const fate = holder.persistent === true ? 'becomes an orphan' : 'is free'
    return [
      `  Its session ${nameOfSession(holder)} has no connection any more.`,
      `The lock ${fate} within some seconds, unless the program connects again.`,
    ]
  }
  const kind = kindOf(holder)
  const ofRecipe = kind && ENDS[kind]
  if (ofRecipe) return [ofRecipe]
  if (row && isMoving(holder, row.longest))
    return [`The lock is busy, and its queue of ${row.waiting} moves.`]
  if (holder.kept === true)
    return [
      'The program keeps this lock between uses. When another call wants it, the present use is the last.',
    ]
  if (waitsFor !== undefined)
    return ['As far as the cluster knows, these waits end when the holders are done.']
  return ['As far as is known, the holder waits for no lock. Others wait until it is done.']
}
