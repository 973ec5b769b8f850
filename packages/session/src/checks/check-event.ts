/** Validates the shape of the events that a node sends to a client. */
import type { Noted } from '@holdfast/lock-engine/internal'
import {
  type Check,
  isFlag,
  isListOf,
  isShape,
  isText,
  isToken,
  isUint,
  isUnion,
  isWord,
} from '@holdfast/primitives/internal'
import { REVOKED_MAX } from '../model/limits.ts'
import type {
  AwaitedSession,
  AwaitedSessions,
  Impairment,
  LinkTarget,
  LockCounts,
  LockName,
  LockReport,
  MemberCounts,
  MemberReport,
  MissingReport,
  NodeStatus,
  Outcome,
  Program,
  RefusalCode,
  SessionEvent,
  SessionReport,
  SpaceAttributes,
  StoreReport,
  Trouble,
  VoteCount,
  WitnessReport,
} from '../model/messages.ts'
import {
  isHost,
  isLabel,
  isMillis,
  isMode,
  isName,
  isProgramName,
  isRange,
  isResource,
  isValueBlock,
  spaceAttributes,
} from './check-fields.ts'

const isReason = isText(2_048)

const isMember = isShape<MemberReport>(
  {
    node: isName,
    id: isUint(),
    joined: isUint(),
    address: isName,
    votes: isUint(),
    state: isWord<MemberReport['state']>({
      member: true,
      suspect: true,
      leaving: true,
      drained: true,
    }),
  },
  {
    silentMs: isMillis,
    release: isName,
    counts: isShape<MemberCounts>({ grants: isUint(), waitedMs: isMillis }, { orphans: isUint() }),
  },
)

const isVoteCount = isShape<VoteCount>(
  { heard: isUint(), needed: isUint(), total: isUint(), spare: isFlag },
  { votersMax: isUint(), tieBreaker: isName },
)

const voter = { node: isName, address: isName, votes: isUint() }
const isWitness = isShape<WitnessReport>(voter, {})
const isMissing = isShape<MissingReport>({ ...voter, answer: isReason }, {})

const isProgram: Check<Program> = isShape<Program>(
  { name: isProgramName },
  { host: isHost, pid: isUint(), from: isName, user: isName, tokenId: isName },
)

const isAwaitedSession = isShape<AwaitedSession>(
  { id: isName, node: isName },
  { program: isProgram },
)
const isAwaited = isShape<AwaitedSessions>(
  { count: isUint(), sessions: isListOf(isAwaitedSession, 1_024), waitMs: isUint() },
  {},
)

const isStatus = isShape<NodeStatus>(
  {
    node: isName,
    state: isWord<NodeStatus['state']>({
      joining: true,
      member: true,
      frozen: true,
      witness: true,
      leaving: true,
    }),
    epoch: isUint(),
    active: isFlag,
    members: isListOf(isMember, 1_024),
  },
  {
    release: isName,
    leader: isName,
    witnesses: isListOf(isWitness, 1_024),
    votes: isVoteCount,
    missing: isListOf(isMissing, 1_024),
    unfenced: isListOf(isName, 1_024),
    awaited: isAwaited,
    accessDiffers: isListOf(isName, 1_024),
    limitedUser: isName,
    timing: isReason,
    store: isShape<StoreReport>(
      { name: isReason, outageMs: isUint() },
      {
        writeAgeMs: isUint(),
        failure: isReason,
        waitsFor: isListOf(isName, 1_024),
        waitMs: isUint(),
      },
    ),
    impaired: isListOf(
      isShape<Impairment>({ node: isName, what: isName, why: isReason, help: isReason }, {}),
      1_024,
    ),
    trouble: isShape<Trouble>({ why: isReason, help: isReason }, {}),
  },
)

const isNoted = isShape<Noted>(
  { sequence: isUint(), valid: isFlag },
  { owner: isName, priority: isUint() },
)

const isQueue = isWord<LockReport['queue']>({ granted: true, converting: true, waiting: true })

const isSession = isShape<SessionReport>(
  {
    node: isName,
    session: isName,
    program: isProgram,
    forMs: isMillis,
    silentMs: isMillis,
    held: isUint(),
    waiting: isUint(),
  },
  { id: isName, branches: isListOf(isName, 1_024), isTokenRemoved: isFlag },
)

const isLockName = isShape<LockName>(
  {
    node: isName,
    session: isName,
    lock: isUint(),
    queue: isQueue,
    mode: isMode,
    forMs: isMillis,
  },
  { program: isProgram, sessionId: isName },
)

const isCounts = isShape<LockCounts>(
  {
    granted: isUint(),
    converting: isUint(),
    waiting: isUint(),
    resourcesBelow: isUint(),
    locksBelow: isUint(),
  },
  {},
)

const isLock = isShape<LockReport>(
  {
    resource: isResource,
    node: isName,
    session: isName,
    lock: isUint(),
    queue: isQueue,
    master: isName,
    forMs: isMillis,
  },
  {
    granted: isMode,
    wanted: isMode,
    token: isToken,
    directory: isName,
    position: isUint(),
    alike: isUint(),
    range: isRange,
    wantedRange: isRange,
    owner: isName,
    label: isLabel,
    priority: isUint(),
    persistent: isFlag,
    kept: isFlag,
    handedOver: isFlag,
    ofSession: isFlag,
    orphan: isFlag,
    parent: isUint(),
    value: isValueBlock,
    counts: isCounts,
    program: isProgram,
    sessionId: isName,
    blockedBy: isListOf(isLockName, 1_024),
    moreBlockedBy: isFlag,
    blocks: isListOf(isLockName, 1_024),
    moreBlocks: isFlag,
    taskHolds: isListOf(isUint(), 1_024),
  },
)

const isOutcome = isWord<Outcome>({
  granted: true,
  denied: true,
  deadlock: true,
  cancelled: true,
  'timed-out': true,
  unlocked: true,
  lost: true,
  unknown: true,
  'nothing-to-cancel': true,
  'not-found': true,
  refused: true,
})

const isCode = isWord<RefusalCode>({
  quota: true,
  children: true,
  leaving: true,
  changed: true,
  forbidden: true,
})

const isEnding = isWord<Ending>({
  'session-expired': true,
  'authority-lost': true,
  'node-evicted': true,
  'node-stopped': true,
  revoked: true,
  asked: true,
  refused: true,
  continued: true,
})

const isNodeList = isListOf(isUint(), 1_024)
/** A lease of zero would make the client ping without a pause. */
const isLease: Check<number> = (value) => isMillis(value) && (value as number) >= 1

const share = { id: isUint(), weight: isUint(1_000) }

const check = isUnion<SessionEvent>({
  opened: [{ session: isName, leaseMs: isLease, node: isName }, {}],
  completion: [
    { call: isUint(), lock: isUint(), outcome: isOutcome },
    {
      mode: isMode,
      token: isToken,
      range: isRange,
      value: isValueBlock,
      demoted: isFlag,
      alternate: isFlag,
      also: isListOf(isUint(), 1_024),
      noted: isNoted,
      reason: isReason,
      code: isCode,
      // The steps of a deadlock stay within the node.
      cycle: (() => false) as Check<never>,
    },
  ],
  blocking: [{ lock: isUint(), mode: isMode }, { range: isRange }],
  queued: [{ call: isUint(), lock: isUint() }, { place: isUint() }],
  lost: [{ lock: isUint() }, {}],
  purged: [{ call: isUint(), count: isUint() }, {}],
  ordered: [{ call: isUint() }, {}],
  revoked: [{ call: isUint() }, {}],
  reserved: [{ call: isUint(), outcome: isWord({ done: true, gone: true, retry: true }) }, {}],
  saved: [{ call: isUint(), keptMs: isMillis }, { outlives: isFlag }],
  attached: [{ id: isName, saves: isFlag, hasOthers: isFlag }, {}],
  registered: [{}, {}],
  'route-lost': [{}, {}],
  reopened: [{}, {}],
  staying: [{}, {}],
  replay: [{}, {}],
  resumed: [{}, {}],
  'failing-over': [{}, { doubts: isListOf(isUint(), 1_024) }],
  'failed-over': [{ session: isName, leaseMs: isLease, node: isName }, {}],
  revoking: [{ locks: isListOf(isUint(), REVOKED_MAX), detail: isReason }, {}],
  space: [
    { call: isUint(), space: isName, outcome: isWord<SpaceOutcome>({ opened: true, left: true }) },
    { attributes: isShape<SpaceAttributes>(spaceAttributes, {}) },
  ],
  refused: [{ call: isUint(), reason: isReason }, { code: isCode }],
  recovery: [
    {
      space: isName,
      phase: isWord<Phase>({ stopped: true, lost: true, resumed: true }),
      epoch: isUint(),
      members: isNodeList,
      lost: isNodeList,
    },
    {},
  ],
  pong: [
    { call: isUint(), sent: isUint(), authorityMs: isMillis },
    {
      version: isUint(),
      clusterId: isName,
      epoch: isUint(),
      threat: isReason,
      isRecovering: isFlag,
      wantsToken: isFlag,
      extendedMs: isMillis,
      offeredMs: isMillis,
    },
  ],
  report: [
    { call: isUint() },
    {
      status: isStatus,
      reserves: isFlag,
      linkTargets: isListOf(isShape<LinkTarget>({ ...share, incarnation: isName }, {}), 1_024),
      directory: isListOf(isShape<Omit<LinkTarget, 'incarnation'>>(share, {}), 1_024),
      sessions: isListOf(isSession, 1_024),
      locks: isListOf(isLock, 1_024),
      next: isText(2_048),
      partial: isFlag,
    },
  ],
  leaving: [{ forMs: isMillis }, {}],
  closed: [{ reason: isEnding }, { detail: isReason, keptMs: isMillis }],
})

type Ending = Extract<SessionEvent, { readonly kind: 'closed' }>['reason']
type SpaceOutcome = Extract<SessionEvent, { readonly kind: 'space' }>['outcome']
type Phase = Extract<SessionEvent, { readonly kind: 'recovery' }>['phase']

/** True for a well-formed event. Takes any value. */
export function isSessionEvent(value: unknown): value is SessionEvent {
  return check(value)
}
