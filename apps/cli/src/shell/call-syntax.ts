/**
 * The shell's syntax for calls that a node answers itself. The lock engine defines the syntax of calls on
 * locks.
 */
import type { NumberlessCall } from '@holdfast/client/internal'
import {
  type CallKind,
  type Fields,
  flag,
  type Group,
  type Kind,
  listKind,
  lockKind,
  named,
  nameKind,
  oneOf,
  spaceWord,
  textKind,
  wholeKind,
} from '@holdfast/lock-engine/internal/script'
import type { LockFilter, ResourceName } from '@holdfast/session/internal'

/** Calls that do not go to the lock engine. */
export type NodeCallKind = Exclude<NumberlessCall['kind'], CallKind>

/** The fields of a call, without those that the shell fills in. */
type FieldsOf<Name extends NodeCallKind> = Omit<
  Extract<NumberlessCall, { kind: Name }>,
  'kind' | 'filter' | 'version'
> &
  (Name extends 'query' ? { readonly filter?: Filter } : unknown)

/** In the shell, `details` shows the blocking locks. */
type Filter = Omit<LockFilter, 'inTheWayOf' | 'first'>

const sessionIdKind: Kind<string> = {
  form: 'SESSION',
  hint: 'a session of the shell, or one as the node calls it',
  read: (text, names) => names.sessionId(text),
  write: (id) => id,
  choices: ({ sessions }) => sessions,
}

const lockNumberKind: Kind<number> = {
  ...lockKind,
  hint: 'the name of a lock, or its number in the session that is asked for',
  read: (text, names) => (/^\d+$/.test(text) ? Number(text) : names.anyLock(text)),
}

const anyResource: Group<ResourceName> = {
  isOptional: true,
  fields: {
    space: spaceWord,
    name: {
      word: 'name',
      kind: nameKind('NAME'),
      about: 'only locks on this resource',
      isNeeded: true,
    },
    path: named(
      'path',
      listKind(nameKind('NAME')),
      'with `name`: the names above it, from the root down',
    ),
  },
}

const query: Fields<FieldsOf<'query'>> = {
  what: {
    word: 'what',
    kind: oneOf('status|locks|sessions', { status: true, locks: true, sessions: true }),
    about:
      '`status`: the members of the cluster; `locks`: locks as their masters see them; `sessions`: the connected programs',
    place: 1,
  },
  scope: named(
    'scope',
    oneOf('node|cluster', { node: true, cluster: true }),
    'the locks that this `node` masters (default), or those of the `cluster`, in pages; filters need `cluster`',
  ),
  filter: {
    isOptional: true,
    fields: {
      resource: anyResource,
      below: flag('below', 'with a `name`: also the locks on all names below it'),
      session: named(
        'session',
        sessionIdKind,
        "only this session's locks: one of the shell, or an id that a report shows",
      ),
      lock: named(
        'lock',
        lockNumberKind,
        'with `session`: only this lock of it, by name or number',
      ),
      node: {
        word: 'node',
        kind: { ...textKind('NODE', 'the name of a node'), choices: ({ nodes }) => nodes },
        about: 'only locks of sessions of this node',
      },
      contended: flag('contended', 'only locks of resources on which a call waits'),
      search: named('search', nameKind('NAME'), 'only resources with this in their whole name'),
      details: flag(
        'details',
        'adds the value, the number of locks, and the locks that block each other',
      ),
    },
  },
  after: named(
    'after',
    textKind('NEXT', 'the `next` of the report before'),
    'the page after the report with this `next`',
  ),
  limit: named('limit', wholeKind('N', 'a whole number, 1 to 1000'), 'locks in one page (1000)'),
}

const order: Fields<FieldsOf<'order'>> = {
  order: {
    word: 'order',
    kind: textKind('ORDER', 'an admin command, such as "remove n3"'),
    about: 'the change that the cluster should make',
    place: 1,
  },
}

const revoke: Fields<FieldsOf<'revoke'>> = {
  target: {
    word: 'target',
    kind: textKind(
      'TARGET',
      'a session or a lock as `holdfast locks` names it: 3f9a61c2, 3f9a61c2#5',
    ),
    about: 'the session or lock to revoke',
    place: 1,
  },
  why: named('why', textKind('TEXT', 'a text'), 'the reason, for the program and the log'),
}

/** The syntax of each call. A new call or field without an entry is a compile error. */
export const nodeCallSyntax: { readonly [Name in NodeCallKind]: Fields<FieldsOf<Name>> } = {
  query,
  order,
  revoke,
}
