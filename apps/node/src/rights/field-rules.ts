/** Who may see each field. Clients derive guarantees from reports, so hiding a field is no safe default. */
import type { SessionEvent } from '@holdfast/session'
import type {
  LockName,
  LockReport,
  NodeStatus,
  Program,
  SessionReport,
} from '@holdfast/session/internal'
import { each, fields, hide, type Redactor, show, type Viewer, when } from './redactor.ts'

type Completion = Extract<SessionEvent, { readonly kind: 'completion' }>
export type Report = Extract<SessionEvent, { readonly kind: 'report' }>

const isOwn = (program: Program | undefined, { user }: Viewer): boolean =>
  program?.user === user.name
const isReadable = (lock: LockReport, { user }: Viewer): boolean =>
  user.mayRead(lock.resource.space)

/** Program and user names often reveal a lockspace, so a session is hidden if it could lock in a hidden one. */
function seesSession({ user: name }: Program, viewer: Viewer): boolean {
  const { user } = viewer
  if (user.readsAll || name === user.name) return true
  const other = name === undefined ? undefined : viewer.userOf(name)
  return other !== undefined && user.readsAllOf(other)
}

const program = fields<Program>({
  name: show,
  host: show,
  pid: show,
  from: show,
  user: when(seesSession, show),
  // It would allow offline guessing of a weak token.
  tokenId: when(isOwn, show),
})

const session = fields<SessionReport>({
  id: show,
  node: show,
  session: show,
  forMs: show,
  silentMs: show,
  held: show,
  waiting: show,
  isTokenRemoved: show,
  program,
  branches: each(show),
})

/** Blockers are locks on the same resource. */
const blocker = fields<LockName>({
  node: show,
  session: show,
  sessionId: show,
  lock: show,
  queue: show,
  mode: show,
  forMs: show,
  program,
})

const lock = fields<LockReport>({
  resource: fields({ space: show, name: show, path: each(show) }),
  node: show,
  session: show,
  sessionId: show,
  lock: show,
  queue: show,
  granted: show,
  wanted: show,
  token: show,
  master: show,
  forMs: show,
  directory: show,
  owner: show,
  label: show,
  priority: show,
  persistent: show,
  kept: show,
  orphan: show,
  handedOver: show,
  ofSession: show,
  parent: show,
  range: fields({ start: show, end: show }),
  wantedRange: fields({ start: show, end: show }),
  taskHolds: each(show),
  program,
  // These tell of other locks.
  position: when(isReadable, show),
  alike: show,
  value: when(isReadable, fields({ bytes: show, valid: show, sequence: show })),
  counts: when(
    isReadable,
    fields({
      granted: show,
      converting: show,
      waiting: show,
      resourcesBelow: show,
      locksBelow: show,
    }),
  ),
  blockedBy: when(isReadable, each(blocker)),
  moreBlockedBy: when(isReadable, show),
  blocks: when(isReadable, each(blocker)),
  moreBlocks: when(isReadable, show),
})

const status = fields<NodeStatus>({
  node: show,
  release: show,
  state: show,
  epoch: show,
  active: show,
  leader: show,
  timing: show,
  limitedUser: show,
  members: each(
    fields({
      node: show,
      id: show,
      joined: show,
      address: show,
      votes: show,
      state: show,
      release: show,
      silentMs: show,
      counts: fields({
        grants: show,
        waitedMs: show,
        orphans: when((_, { user }) => user.readsAll, show),
      }),
    }),
  ),
  witnesses: each(fields({ node: show, address: show, votes: show })),
  votes: fields({
    heard: show,
    needed: show,
    total: show,
    spare: show,
    votersMax: show,
    tieBreaker: show,
  }),
  missing: each(fields({ node: show, address: show, votes: show, answer: show })),
  unfenced: each(show),
  awaited: fields({
    count: show,
    waitMs: show,
    sessions: each(fields({ id: show, node: show, program }), (one, viewer) =>
      seesSession(one.program ?? { name: '' }, viewer),
    ),
  }),
  accessDiffers: each(show),
  store: fields({
    name: show,
    writeAgeMs: show,
    outageMs: show,
    failure: show,
    waitMs: show,
    waitsFor: each(show),
  }),
  impaired: each(fields({ node: show, what: show, why: show, help: show })),
  trouble: fields({ why: show, help: show }),
})

export const redactReport: Redactor<Report> = fields({
  kind: show,
  call: show,
  next: show,
  partial: show,
  reserves: hide,
  linkTargets: each(fields({ id: show, weight: show, incarnation: show })),
  directory: each(fields({ id: show, weight: show })),
  status,
  sessions: each(session, (one, viewer) => seesSession(one.program, viewer)),
  // A user's own locks count towards its quota even after it loses access to their lockspace.
  locks: each(lock, (one, viewer) => isReadable(one, viewer) || isOwn(one.program, viewer)),
})

export const redactDeadlock: Redactor<Completion> = fields({
  kind: show,
  call: show,
  lock: show,
  outcome: show,
  mode: show,
  token: show,
  demoted: show,
  alternate: show,
  code: show,
  range: fields({ start: show, end: show }),
  value: fields({ bytes: show, valid: show, sequence: show }),
  also: each(show),
  noted: fields({ sequence: show, valid: show, owner: show, priority: show }),
  reason: readablePart,
  cycle: hide,
})

/** A deadlock may pass through any lockspace. The description ends at the first one that the user may not read. */
function readablePart(reason: string, { user }: Viewer, { cycle = [] }: Completion): string {
  const hidden = cycle.find(({ space }) =>
    space === undefined ? !user.readsAll : !user.mayRead(space),
  )
  if (hidden === undefined) return reason
  const where =
    hidden.space === undefined
      ? 'a cycle whose lockspaces are not known'
      : `a lockspace that user ${user.name} may not read`
  return `${reason.slice(0, hidden.at) || 'the call'} waits in ${where}`
}
