/** Validates the shape of the calls that a client sends to its node. */
import {
  isPlainCall,
  type LedgerEntry,
  type LedgerPlace,
  type TaskWait,
  taskLimits,
} from '@holdfast/lock-engine/internal'
import {
  faultIn,
  isListOf,
  isShape,
  isText,
  isToken,
  isUnion,
  isWord,
  type Shape,
  type Shapes,
  worded,
} from '@holdfast/primitives/internal'
import { REVOKED_MAX } from '../model/limits.ts'
import type { GrantTerms, LockFilter, SessionCall, SpaceAttributes } from '../model/messages.ts'
import { RECLAIMS_MAX } from '../model/route-messages.ts'
import {
  isCount,
  isFlag,
  isHost,
  isLabel,
  isMillis,
  isMode,
  isName,
  isProgramName,
  isRange,
  isResource,
  isSendableText,
  isValue,
  isValueBlock,
  spaceAttributes,
} from './check-fields.ts'

/** The string literals allowed in a field of a call. */
type LiteralOf<Kind extends SessionCall['kind'], Field extends string> =
  Extract<SessionCall, { readonly kind: Kind }> extends { readonly [Key in Field]?: infer Words }
    ? Extract<Words, string>
    : never

/**
 * The lock engine refuses an invalid priority or timeout with a reason, so any encodable number passes here.
 */
const isPriority = worded('a whole number from 0 to 255', Number.isFinite)
const isTimeout = worded('a number of ms above 0; leave it out for none', Number.isFinite)
const isOwner = isSendableText(256, 'a name of 1 to 64 characters')
const isAdminCommand = isSendableText(1_024, 'an order, such as `remove n3`')
const isSecret = worded(
  'a secret of 16 to 64 letters and digits',
  (value) => typeof value === 'string' && /^[\w-]{16,64}$/.test(value),
)
const isReservationId = worded(
  'an id of 1 to 63 letters, digits and dots',
  (value) => typeof value === 'string' && /^[\w.-]{1,63}$/.test(value),
)
const isTarget = isSendableText(512, 'a session or a lock as the tables name them: n1/3, n1/3#5')
const isWhy = isSendableText(1_024, 'a reason of 1,000 characters at most')
const isCursor = isSendableText(2_048, 'the `next` of a report')

const [params, optionalParams]: Shape<GrantTerms> = [
  { noQueue: isFlag },
  {
    range: isRange,
    tellHolders: isFlag,
    atHead: isFlag,
    anyOrder: isFlag,
    alternatePR: isFlag,
    alternateCW: isFlag,
    noDeadlockWait: isFlag,
    noDeadlockBlock: isFlag,
    persistent: isFlag,
    priority: isPriority,
    timeoutMs: isTimeout,
  },
]

const isAttributes = isShape<Partial<SpaceAttributes>>({}, spaceAttributes)

const isFilter = isShape<LockFilter>(
  {},
  {
    resource: isResource,
    below: isFlag,
    session: isName,
    lock: isCount,
    node: isName,
    contended: isFlag,
    first: isCount,
    search: isName,
    details: isFlag,
    inTheWayOf: isShape<NonNullable<LockFilter['inTheWayOf']>>(
      { mode: isMode },
      { range: isRange, owner: isOwner, anyOrder: isFlag },
    ),
  },
)

const numbers = { call: isCount, lock: isCount }

const isEntry = isShape<LedgerEntry>(
  { lock: isCount, resource: isResource, mode: isMode, notify: isFlag },
  {
    parent: isCount,
    range: isRange,
    owner: isOwner,
    label: isLabel,
    priority: isPriority,
    noDeadlockBlock: isFlag,
    persistent: isFlag,
    alone: isFlag,
    keep: isFlag,
    token: isToken,
    heldMs: isCount,
    call: isCount,
    adopted: isFlag,
    value: isValueBlock,
    noted: isShape<NonNullable<LedgerEntry['noted']>>({ sequence: isCount, valid: isFlag }, {}),
  },
)
const isQueuePosition = isShape<LedgerPlace>({ ...numbers, place: isCount, waitedMs: isCount }, {})
const isTaskWait = isShape<TaskWait>(
  { ...numbers, holds: isListOf(isCount, taskLimits.holdsMax), mayFail: isFlag },
  { proven: isCount },
)

const isIncarnation = isText(128)

const calls: Shapes<SessionCall> = {
  request: [
    { ...numbers, ...params, resource: isResource, mode: isMode, useValue: isFlag, notify: isFlag },
    {
      ...optionalParams,
      expedite: isFlag,
      parent: isCount,
      owner: isOwner,
      alone: isFlag,
      keep: isFlag,
      masterHere: isFlag,
      label: isLabel,
    },
  ],
  adopt: [
    { ...numbers, resource: isResource, mode: isMode, useValue: isFlag, notify: isFlag },
    { parent: isCount, owner: isOwner, persistent: isFlag, redeem: isOwner },
  ],
  convert: [
    { ...numbers, ...params, mode: isMode, queueFair: isFlag, useValue: isFlag },
    { ...optionalParams, demote: isFlag, value: isValue, invalidate: isFlag },
  ],
  unlock: [
    numbers,
    {
      value: isValue,
      invalidate: isFlag,
      subtree: isWord<LiteralOf<'unlock', 'subtree'>>({ with: true, below: true }),
      force: isFlag,
      orphan: isFlag,
    },
  ],
  cancel: [numbers, { subtree: isFlag }],
  purge: [{ call: isCount }, { space: isName, node: isCount }],
  'open-space': [
    { call: isCount, space: isName },
    {
      create: isWord<LiteralOf<'open-space', 'create'>>({ new: true, existing: true }),
      attributes: isAttributes,
      lifecycle: isFlag,
      again: isFlag,
    },
  ],
  'leave-space': [
    {
      call: isCount,
      space: isName,
      force: isWord<LiteralOf<'leave-space', 'force'>>({ unused: true, idle: true, discard: true }),
    },
    {},
  ],
  order: [{ call: isCount, order: isAdminCommand }, {}],
  introduce: [
    { call: isCount, name: isProgramName },
    { host: isHost, pid: isCount },
  ],
  revoke: [{ call: isCount, target: isTarget }, { why: isWhy }],
  'give-up': [{ call: isCount, locks: isListOf(isCount, REVOKED_MAX) }, {}],
  ping: [
    { call: isCount, sent: isCount },
    {
      version: isCount,
      isJoint: isFlag,
      timeoutMs: isMillis,
      tokenDigest: isText(64),
      renews: isShape<{ session: string; secret: string }>(
        { session: isText(128), secret: isSecret },
        {},
      ),
      tasks: isListOf(isTaskWait, taskLimits.perMessageMax),
      tasksOf: isSecret,
      links: isListOf(isIncarnation, 64),
    },
  ],
  reserve: [
    {
      call: isCount,
      space: isName,
      id: isReservationId,
      held: isCount,
      forMs: isCount,
      isMarker: isFlag,
    },
    {},
  ],
  unreserve: [{ call: isCount, space: isName, id: isReservationId, nonce: isSecret }, {}],
  save: [{ call: isCount }, {}],
  close: [{ call: isCount }, { isLoss: isFlag }],
  ticket: [{ call: isCount, outliveMs: isMillis }, { ticket: isSecret }],
  spare: [{ call: isCount }, {}],
  reopen: [{ call: isCount }, {}],
  link: [
    { call: isCount, secret: isSecret, route: isCount, home: isIncarnation, host: isIncarnation },
    {},
  ],
  attach: [
    { call: isCount, secret: isSecret, route: isCount, locks: isCount, outliveMs: isMillis },
    {},
  ],
  confirm: [{ call: isCount }, { entries: isCount, leaseMs: isMillis }],
  reclaim: [
    {
      call: isCount,
      entries: isListOf(isEntry, RECLAIMS_MAX),
      places: isListOf(isQueuePosition, RECLAIMS_MAX),
    },
    {},
  ],
  'reclaims-end': [{ call: isCount }, {}],
  query: [
    {
      call: isCount,
      what: isWord<LiteralOf<'query', 'what'>>({ status: true, locks: true, sessions: true }),
    },
    {
      scope: isWord<LiteralOf<'query', 'scope'>>({ node: true, cluster: true }),
      filter: isFilter,
      after: isCursor,
      limit: isCount,
      version: isCount,
    },
  ],
}

const check = isUnion<SessionCall>(calls)
const describeError = faultIn<SessionCall>(calls)

/** True for a well-formed call. Takes any value. */
export function isSessionCall(value: unknown): value is SessionCall {
  return check(value)
}

/** Why a call cannot be sent, and what to do about it. `undefined` when the call can be sent. */
export function callFault(call: SessionCall): string | undefined {
  if ('lock' in call && isPlainCall(call)) return undefined
  return check(call) ? undefined : describeError(call)
}
