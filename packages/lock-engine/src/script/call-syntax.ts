/** The shell syntax of lock and lockspace calls: one parameter (`Word`) per field. */
import type { EngineCall, GrantTerms, SpaceAttributes } from '../model/messages.ts'
import { type Fields, type Group, named, type Word } from './parameter.ts'
import {
  type Kind,
  lockKind,
  modeKind,
  nameKind,
  newLockKind,
  oneOf,
  rangeKind,
  switchKind,
  textKind,
  timeKind,
  valueKind,
  wholeKind,
} from './value-types.ts'

/** The calls that a script line can express. */
export type CallKind = Exclude<EngineCall['kind'], 'query'>

/** The fields of a call, without its number and those used only by replays and hand-overs. */
type FieldsOf<Name extends CallKind> = Omit<
  Extract<EngineCall, { kind: Name }>,
  'kind' | 'call' | 'again' | 'redeem'
>

/** A boolean flag that is omitted from the call unless given. */
export function flag(word: string, about: string): Word<boolean> {
  return { word, kind: switchKind, about }
}

/** A boolean flag that is always in the call. Default false. */
function flagOff(word: string, about: string): Word<boolean> {
  return { word, kind: switchKind, about, fallback: () => false }
}

/** The lockspace parameter. */
export const spaceWord: Word<string> = {
  word: 'space',
  kind: nameKind('SPACE'),
  about: 'the lockspace (default: that of `--space`)',
  fallback: ({ space }) => space,
}

const resource: Group<{ readonly space: string; readonly name: string }> = {
  isOptional: false,
  fields: {
    space: spaceWord,
    name: { word: 'name', kind: nameKind('NAME'), about: 'the name of the resource', place: 2 },
  },
}

const newLock: Word<number> = {
  word: 'lock',
  kind: newLockKind,
  about: 'the name of the lock in the shell',
  place: 1,
}

const ownLock: Word<number> = { word: 'lock', kind: lockKind, about: 'which lock', place: 1 }

const parent: Word<number> = named(
  'parent',
  lockKind,
  'the resource is below that of this lock, which the session must have',
)

const owner: Word<string> = named(
  'owner',
  textKind('OWNER', 'a text of 1 to 64 characters'),
  'the transaction or group that has the lock; locks of one owner never conflict',
)

const notify: Word<boolean> = {
  word: 'notify',
  kind: switchKind,
  about: 'gets `blocking` events; `notify=no` gets none',
  fallback: () => true,
}

const useValue = flagOff('use-value', 'reads or writes the value block (VALBLK)')

const grantParams: Fields<GrantTerms> = {
  range: named('range', rangeKind, 'a part of the resource, both ends included'),
  noQueue: flagOff('no-queue', 'does not wait: the call ends as `denied` (NOQUEUE)'),
  tellHolders: flag(
    'tell-holders',
    'with `no-queue`: also notifies the holders of conflicting locks (NOQUEUEBAST)',
  ),
  atHead: flag('at-head', 'goes to the head of the queue (HEADQUE)'),
  anyOrder: flag(
    'any-order',
    'waits only for conflicting locks, and not for earlier calls (NOORDER)',
  ),
  alternatePR: flag('alternate-pr', 'takes PR if the mode cannot be granted (ALTPR)'),
  alternateCW: flag('alternate-cw', 'takes CW if the mode cannot be granted (ALTCW)'),
  noDeadlockWait: flag('no-deadlock-wait', 'hides this wait from the deadlock search (NODLCKWT)'),
  noDeadlockBlock: flag(
    'no-deadlock-block',
    'hides this lock from the deadlock search (NODLCKBLK)',
  ),
  persistent: flag('persistent', 'keeps the lock as an orphan when its session ends (PERSISTENT)'),
  priority: named(
    'priority',
    wholeKind('N', 'a whole number, 0 to 255'),
    'in a deadlock the call with the lowest priority fails (128)',
  ),
  timeoutMs: named('timeout', timeKind, 'how long the call may wait; then it ends as `timed-out`'),
}

const mode = (place: number): Word<'NL' | 'CR' | 'CW' | 'PR' | 'PW' | 'EX'> => ({
  word: 'mode',
  kind: modeKind,
  about: 'NL, CR, CW, PR, PW or EX',
  place,
})

const value = (about: string): Word<Uint8Array> => ({ word: 'value', kind: valueKind, about })

const request: Fields<FieldsOf<'request'>> = {
  lock: newLock,
  resource,
  mode: mode(3),
  ...grantParams,
  useValue,
  notify,
  expedite: flag('expedite', 'grants an NL lock past all queues (EXPEDITE)'),
  parent,
  owner,
  label: named(
    'label',
    textKind('TEXT', 'a text of 1 to 64 characters'),
    'what the lock is for; operators see it',
  ),
  alone: flag('alone', 'a party of its own: the session may wait for itself'),
  keep: flag('keep', 'reserves tokens, so that the holder can use the lock several times'),
  masterHere: flag(
    'master-here',
    'in a lockspace mastered by hash: makes this node the master of a new name (LOCAL)',
  ),
}

const adopt: Fields<FieldsOf<'adopt'>> = {
  lock: newLock,
  resource,
  mode: mode(3),
  useValue,
  notify,
  parent,
  owner,
  persistent: flag('persistent', 'keeps the lock as an orphan again when this session ends'),
}

const convert: Fields<FieldsOf<'convert'>> = {
  lock: ownLock,
  mode: mode(2),
  ...grantParams,
  queueFair: flagOff('queue-fair', 'waits behind other conversions (QUECVT)'),
  demote: flag(
    'demote',
    'goes down to NL instead of failing in a conversion deadlock (CONVDEADLK)',
  ),
  useValue,
  value: value('with `use-value`: the value to write if the conversion writes'),
  invalidate: flag(
    'invalidate',
    'marks the value as not valid if the conversion writes (IVVALBLK)',
  ),
}

const unlock: Fields<FieldsOf<'unlock'>> = {
  lock: ownLock,
  value: value('the value to write if the lock is in PW or EX'),
  invalidate: flag('invalidate', 'marks the value as not valid instead (IVVALBLK)'),
  subtree: named(
    'subtree',
    oneOf('with|below', { with: true, below: true }),
    '`with` also unlocks the locks below it, and `below` only those (DEQALL)',
  ),
  force: flag('force', 'succeeds even if the lock is being unlocked already (FORCEUNLOCK)'),
  orphan: flag('orphan', 'leaves the lock as an orphan, for another session to adopt'),
}

const cancel: Fields<FieldsOf<'cancel'>> = {
  lock: ownLock,
  subtree: flag('subtree', 'also cancels the waits below it'),
}

const nodeNumber = wholeKind('N', 'the small number of a node, as `holdfast members` shows it')

const purge: Fields<FieldsOf<'purge'>> = {
  space: named('space', nameKind('SPACE'), 'only orphans of this lockspace'),
  node: named('node', nodeNumber, 'only the orphans that this member holds, by its small number'),
}

const masteringKind: Kind<SpaceAttributes['mastering']> = oneOf('directory|hash', {
  directory: true,
  hash: true,
})

/** The attributes of a lockspace, in calls and in reports. */
export const attributeFields: Fields<SpaceAttributes> = {
  valueBytes: named(
    'value-bytes',
    wholeKind('N', 'a number of bytes, 0 to 1024'),
    'the largest value block (1024)',
  ),
  deadlockMs: named(
    'deadlock-after',
    timeKind,
    'how long a call waits before the deadlock search reads it; 0: never (1s)',
  ),
  mastering: named(
    'mastering',
    masteringKind,
    'the master of a new name: its first user, or the node of its hash',
  ),
}

const openSpace: Fields<FieldsOf<'open-space'>> = {
  space: { word: 'space', kind: nameKind('SPACE'), about: 'which lockspace', place: 1 },
  create: named(
    'create',
    oneOf('new|existing', { new: true, existing: true }),
    '`new`: refused when a session has it open; `existing`: refused when none has',
  ),
  attributes: { isOptional: true, fields: attributeFields },
  lifecycle: flag('lifecycle', 'wants `recovery` events'),
}

const leaveSpace: Fields<FieldsOf<'leave-space'>> = {
  space: { word: 'space', kind: nameKind('SPACE'), about: 'which lockspace', place: 1 },
  force: {
    word: 'force',
    kind: oneOf('unused|idle|discard', { unused: true, idle: true, discard: true }),
    about:
      'refused while the session has any lock (`unused`, the default), a lock above NL (`idle`), or never',
    fallback: () => 'unused',
  },
}

type CallSyntax = { readonly [Name in CallKind]: Fields<FieldsOf<Name>> }

/** The parameters of each call. A new call or field without an entry fails to compile. */
export const callSyntax: CallSyntax = {
  request,
  adopt,
  convert,
  unlock,
  cancel,
  purge,
  'open-space': openSpace,
  'leave-space': leaveSpace,
}
