/** The shell's syntax for all session events: those of the lock engine, and those that the node adds. */
import type { EndReason, RawEvent } from '@holdfast/client'
import {
  type EventFields,
  type EventWords,
  eventTable as engineEvents,
  type Kind,
  modeKind,
  named,
  numberWord,
  oneOf,
  type Sides,
  switchWord,
  textWord,
  timeKind,
  type Word,
} from '@holdfast/lock-engine/internal/script'
import type {
  LockName,
  LockReport,
  NodeStatus,
  SessionEnd,
  SessionReport,
} from '@holdfast/session/internal'

/** An event that the shell can show. The end of a session counts as one. */
export type ShellEvent = RawEvent | ({ readonly kind: 'closed' } & SessionEnd)
type EventKind = ShellEvent['kind']
type FieldsOf<Name extends EventKind> = Omit<Extract<ShellEvent, { kind: Name }>, 'kind' | 'call'>

function side<Value, Seen>(
  word: Word<Seen>,
  of: (value: Value) => Seen | undefined,
): Sides<Value>['sides'][number] {
  return { word, of }
}

const modeWord = { word: 'mode', kind: modeKind }

/** The targets of links are only for the client library. */
const report: EventFields<Omit<FieldsOf<'report'>, 'linkTargets' | 'directory' | 'reserves'>> = {
  status: {
    sides: [
      side(textWord('node', 'the node that answered'), ({ node }: NodeStatus) => node),
      side(textWord('state', 'the state of the node'), ({ state }: NodeStatus) => state),
      side(numberWord('epoch', 'the number of the view'), ({ epoch }: NodeStatus) => epoch),
      side(
        numberWord('size', 'the number of members'),
        ({ members }: NodeStatus) => members.length,
      ),
    ],
  },
  locks: {
    sides: [
      side(
        numberWord('locks', 'the number of locks; for a single lock, more words follow'),
        (locks: readonly LockReport[]) => locks.length,
      ),
      ofOnly(textWord('queue', 'the queue that the lock is in'), ({ queue }) => queue),
      ofOnly({ ...modeWord, word: 'granted', about: 'the granted mode' }, ({ granted }) => granted),
      ofOnly(
        { ...modeWord, word: 'wanted', about: 'the mode that the lock waits for' },
        ({ wanted }) => wanted,
      ),
      ofOnly(textWord('master', 'the master of the lock'), ({ master }) => master),
      ofOnly(numberWord('position', 'the position in the queue'), ({ position }) => position),
      ofOnly(
        switchWord('orphan', 'whether the session of the lock has ended'),
        ({ orphan }) => orphan,
      ),
      ofOnly(numberWord('below', 'locks below it'), ({ counts }) => counts?.locksBelow),
      ofOnly(
        lockNames('blocked-by', 'the locks that block this one'),
        ({ blockedBy }) => blockedBy,
      ),
      ofOnly(lockNames('blocks', 'the locks that this one blocks'), ({ blocks }) => blocks),
    ],
  },
  sessions: {
    sides: [
      side(
        numberWord('sessions', 'the number of sessions'),
        (sessions: readonly SessionReport[]) => sessions.length,
      ),
    ],
  },
  next: textWord('next', 'there may be another page: use this as `after`'),
  partial: switchWord('partial', 'locks may be missing, because a recovery was not complete'),
}

function ofOnly<Seen>(
  word: Word<Seen>,
  of: (lock: LockReport) => Seen | undefined,
): Sides<readonly LockReport[]>['sides'][number] {
  return side(word, ([lock, ...others]: readonly LockReport[]) =>
    lock === undefined || others.length > 0 ? undefined : of(lock),
  )
}

/** Locks of any session. The shell shows them by name, and `expect` uses the same syntax. */
function lockNames(word: string, about: string): Word<readonly LockName[]> {
  const kind: Kind<readonly LockName[]> = {
    form: 'LOCK,...',
    hint: 'names of locks, with commas between them',
    read: (written) =>
      written.split(',').map((lock) => ({ ...UNNAMED, session: lock }) satisfies LockName),
    write: (locks, names) =>
      locks
        .map((lock) => (lock.lock < 0 ? lock.session : names.lockOf(lock)))
        .toSorted()
        .join(','),
    choices: ({ locks }) => locks,
  }
  return { word, kind, about }
}

/** A lock that only has a name in the shell. The name stands for its session, too. */
const UNNAMED: LockName = {
  node: '',
  session: '',
  lock: -1,
  queue: 'granted',
  mode: 'NL',
  forMs: 0,
}

const leaving: EventFields<FieldsOf<'leaving'>> = {
  forMs: named('for', timeKind, 'how long the node keeps the locks of the session'),
}

const closed: EventFields<FieldsOf<'closed'>> = {
  reason: named(
    'reason',
    oneOf<EndReason>('REASON', {
      'session-expired': true,
      'authority-lost': true,
      'node-evicted': true,
      'node-stopped': true,
      revoked: true,
      asked: true,
      refused: true,
      continued: true,
      'connection-lost': true,
      stalled: true,
    }),
    'the reason',
  ),
  detail: textWord('detail', 'more about the reason'),
}

/** An event without an entry is a compile error. */
export const eventTable: Readonly<Record<EventKind, EventWords>> = {
  ...engineEvents,
  ordered: { of: 'session', outcomes: ['ordered'], fields: {} },
  revoked: { of: 'session', outcomes: ['revoked'], fields: {} },
  report: { of: 'session', outcomes: ['report'], fields: report },
  leaving: { of: 'session', outcomes: ['leaving'], fields: leaving, isCallback: true },
  closed: { of: 'session', outcomes: ['closed'], fields: closed, isCallback: true },
}
