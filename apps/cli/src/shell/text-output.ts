import {
  anyNames,
  pointAt,
  rangeKind,
  valueKind,
  writeHeard,
  writeName,
  writeResource,
} from '@holdfast/lock-engine/internal/script'
import type { LockReport } from '@holdfast/session/internal'
import { writeModes, writeQueue, writeRanges } from '../io/format-lock.ts'
import { formatStatus } from '../io/format-status.ts'
import { formatMillis, formatTable } from '../io/table.ts'
import type { Paint } from '../io/terminal.ts'
import { formatComparison } from './comparison.ts'
import type { Received } from './event-buffer.ts'
import type { Diagnostic, Output, SourceLocation } from './output.ts'
import { isGone, type LockEntry, type ShellState } from './shell-state.ts'

export interface TextOutputOptions {
  readonly paint: Paint
  /** Prints events and answers. */
  readonly print: (text: string) => void
  /** Prints errors. */
  readonly tell: (text: string) => void
}

/** The shell's human-readable output. Events are printed in the syntax that `expect` takes. */
export function createTextOutput({ paint, print, tell }: TextOutputOptions): Output {
  const printDiagnostic = ({ message, place, word, text }: Diagnostic): void => {
    const at = place === undefined ? '' : `${locate(place, word?.at)}: `
    tell(`${at}${paint.red(message)}`)
    const pointer = word === undefined ? undefined : pointAt(text, word)
    if (pointer !== undefined) tell(pointer)
    else if (place !== undefined) tell(`  ${text}`)
  }
  return {
    step: ({ line, text }) => print(paint.dim(`${String(line).padStart(3)}  ${text}`)),
    sent: () => undefined,
    heard: (heard) => print(formatEvent(heard, paint)),
    opened: (session, node, id) => print(`${paint.bold(`${session}:`)} open on ${node} as ${id}`),
    trouble: (sentence) => tell(paint.yellow(sentence)),
    met: () => undefined,
    show: (world) => print(formatState(world, paint)),
    help: print,
    fault: printDiagnostic,
    unmet(diagnostic, compared) {
      printDiagnostic(diagnostic)
      tell(formatComparison(compared))
    },
  }
}

function locate({ file, line }: SourceLocation, at?: number): string {
  return at === undefined ? `${file}:${line}` : `${file}:${line}:${at + 1}`
}

/** An event as a line, such as `x granted mode=EX token=12`. The locks of a report follow below. */
function formatEvent(heard: Received, paint: Paint): string {
  const [subject = '', outcome = '', ...words] = writeHeard(heard).split(' ')
  const line = `  ${[paint.bold(subject), colour(outcome, paint), ...words].join(' ')}`
  const { event } = heard
  if (event.kind !== 'report') return line
  const parts = [line]
  if (event.status !== undefined) parts.push(indent(formatStatus(event.status, paint)))
  if (event.locks !== undefined && event.locks.length > 0) {
    parts.push(indent(formatLocks(event.locks, heard, paint)))
  }
  return parts.join('\n')
}

const GOOD: readonly string[] = [
  'granted',
  'unlocked',
  'opened',
  'left',
  'purged',
  'ordered',
  'revoked',
  'report',
]
const CALLBACKS: readonly string[] = ['blocking', 'recovery', 'leaving']

function colour(outcome: string, paint: Paint): string {
  if (GOOD.includes(outcome)) return paint.green(outcome)
  return CALLBACKS.includes(outcome) ? paint.yellow(outcome) : paint.red(outcome)
}

function indent(text: string): string {
  return text.replace(/^/gm, '    ')
}

function formatLocks(locks: readonly LockReport[], { names }: Received, paint: Paint): string {
  const namesIn = (list: LockReport['blockedBy'], more = false): string =>
    [...(list ?? []).map(names.lockOf), ...(more ? ['...'] : [])].join(',')
  const hasDetails = locks.some(({ counts }) => counts !== undefined)
  const rows = locks.map((lock) => [
    names.lockOf(lock) + (lock.orphan === true ? ' (orphan)' : ''),
    writeResource(lock.resource),
    writeQueue(lock),
    writeModes(lock),
    writeRanges(lock),
    `${lock.node}/${lock.session}`,
    lock.master,
    formatMillis(lock.forMs),
    ...(hasDetails
      ? [
          lock.value === undefined ? '' : valueKind.write(lock.value.bytes, names),
          namesIn(lock.blockedBy, lock.moreBlockedBy),
          namesIn(lock.blocks, lock.moreBlocks),
        ]
      : []),
  ])
  const headings = 'LOCK RESOURCE QUEUE MODE RANGE SESSION MASTER SINCE'.split(' ')
  const more = hasDetails ? ['VALUE', 'BLOCKED-BY', 'BLOCKS'] : []
  return formatTable([...headings, ...more], rows, paint.bold)
}

function formatState(world: ShellState, paint: Paint): string {
  const sessions = [...world.sessions.values()].map((session) => [
    session === world.current ? `${session.label} *` : session.label,
    session.raw.opened.node,
    session.raw.ended?.reason ?? 'open',
    session.raw.opened.session,
  ])
  const locks = [...world.locks.values()].filter((lock) => !isGone(lock)).map(rowOf)
  const parts = [
    sessions.length === 0
      ? 'no session; open one with `session a`'
      : formatTable(['SESSION', 'NODE', 'STATE', 'ID'], sessions, paint.bold),
    locks.length === 0
      ? 'no locks'
      : formatTable(
          ['LOCK', 'SESSION', 'RESOURCE', 'RANGE', 'HAS', 'WAITS FOR', 'TOLD', 'TOKEN'],
          locks,
          paint.bold,
        ),
  ]
  return parts.join('\n\n')
}

function rowOf(lock: LockEntry): readonly string[] {
  const waits = [...lock.pending.values()].map((call) =>
    'mode' in call ? `${call.kind} ${call.mode}` : call.kind,
  )
  const { label, session, space, name, parent, range, mode, blockedMode, token } = lock
  return [
    label,
    session.label,
    `${writeName(space)}/${parent === undefined ? '' : `${parent} > `}${writeName(name)}`,
    range === undefined ? '' : rangeKind.write(range, anyNames),
    mode ?? '',
    waits.join(', '),
    blockedMode ?? '',
    token === undefined ? '' : String(token),
  ]
}
