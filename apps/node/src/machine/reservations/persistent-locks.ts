/**
 * Backs the persistent locks of this node's sessions with reservations. `persistent-locks.md` has the rules.
 *
 * Invariant (Y1): a session learns of a change of such a lock only when its reservations say the same.
 */
import type { EngineOutput, LockEngine } from '@holdfast/lock-engine'
import type { EngineCall, LockBacking, LockCall } from '@holdfast/lock-engine/internal'
import type { View } from '@holdfast/membership'
import { type AttachedItem, isLegacyProtocol } from '@holdfast/membership/internal'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import { refusalOf } from '@holdfast/session/internal'
import type { Outcome } from './messages.ts'
import type { Reservations } from './reservations.ts'

/** No client may name a reservation with this prefix. */
export const BACKING_PREFIX = 'p.'
/** libdlm appends this to the name of its program. As in Linux, its orphans end with their node. */
const LIBDLM = ' (libdlm)'
const FOREVER: Millis = 1_000 * 365 * 24 * 3_600_000
const RETRY_MS: Millis = 50
/** Beyond this many unanswered requests of one node, further locks wait. */
const PENDING_MAX = 512
/** These calls may name a lock that the session has left as an orphan, whose reservations must stay. */
const CHANGE_NOTHING: readonly string[] = ['refused', 'nothing-to-cancel', 'not-found']

type EngineEvent = Extract<EngineOutput, { readonly kind: 'event' }>['event']
type LockEvent = Extract<EngineEvent, { readonly lock: number }>

interface OpenSession {
  readonly session: number
  readonly program: { readonly name: string }
}

interface Context {
  readonly self: NodeName
  readonly engine: LockEngine
  readonly reservations: Reservations
  view(): View | undefined
  /** False while a single node may still make orphans of what it has saved. */
  isRestored(): boolean
  session(session: number): OpenSession | undefined
  programOf(session: number): OpenSession['program'] | undefined
  /** True while the session fails over, and repeats its calls. */
  isFailingOver(session: number): boolean
  notify(session: number, event: EngineEvent, now: Instant): void
}

/** A call that may change a backing, with what its lock was before it. */
interface Watched {
  readonly call: LockCall
  readonly claim?: string | undefined
  readonly parent?: number | undefined
}

/** Brings the reservations of one lock up to date. */
interface Job {
  readonly open: OpenSession
  readonly lock: number
  /** What the session has yet to learn, in order. */
  events: LockEvent[]
  /** True if an existing reservation may be uncommitted, as after a failover, or may be ending. */
  needsCommit: boolean
  /** The reservation that stays. */
  kept?: Pick<AttachedItem, 'id' | 'text'> | undefined
  /** The call that has made the lock. It can be undone. */
  first?: LockCall | undefined
  /** There was no room for a new lock. */
  isFull?: boolean
  /** Set when the session has left the lock as an orphan. */
  orphan?: Pick<Watched, 'claim'>
  /** The locks above a persistent one stay with it, so they are backed first. */
  parent?: number | undefined
  /** Whether the lock was to stay when the parent's job last ran. */
  stayed?: boolean
  /** The jobs that wait for this one. */
  readonly below: Set<Job>
  awaits?: 'commit' | 'parent' | undefined
  /** The number of the unlock that gives the lock back, until its completion. */
  undoing?: number | undefined
}

interface SessionState {
  /** By call. */
  readonly watched: Map<number, Watched>
  /** By lock. */
  readonly jobs: Map<number, Job>
}

export class PersistentLocks {
  readonly #node: Context
  readonly #sessions = new WeakMap<OpenSession, SessionState>()
  readonly #due = new Set<Job>()
  readonly #later = new Set<Job>()
  #retryAt: Instant | undefined
  #hasOldOrphans = false
  #ids = 0
  /** True while a single node restores locks that were saved before 0.5.0, and so have no reservations. */
  #hasOlderLocks: boolean
  /** True after such a restart. Those locks may find no room for reservations, so no orphan gives way to one. */
  readonly #isFromOlder: boolean
  /** The uncommitted reservations of the orphans among them. */
  readonly #unbacked: AttachedItem[] = []

  /** `savedIn`: the view in which a single node has saved the locks that it restores. */
  constructor(node: Context, savedIn: Pick<View, 'protocol'> | undefined) {
    this.#node = node
    this.#hasOlderLocks = savedIn !== undefined && isLegacyProtocol(savedIn)
    this.#isFromOlder = this.#hasOlderLocks
  }

  /** Gives a call to the engine, unless its result could not be backed (Y2). */
  call(session: number, call: EngineCall, now: Instant): void {
    if (call.kind === 'cancel' && this.#cancel(session, call, now)) return
    const refusal = 'lock' in call ? this.#admit(session, call) : undefined
    if (refusal === undefined) this.#node.engine.handle({ kind: 'call', session, call }, now)
    else this.onEvent(session, refusal, now)
  }

  /** A request that waits only for its commit can still be cancelled, so a timeout in an outage leaves no orphan. */
  #cancel(session: number, { call, lock }: LockCall, now: Instant): boolean {
    const open = this.#node.session(session)
    const job = open && this.#sessions.get(open)?.jobs.get(lock)
    if (job?.first?.kind !== 'request' || !job.events.some(isGrant)) return false
    const ending = { kind: 'completion', lock, outcome: 'cancelled' } as const
    this.#undo(job, job.first, { ...ending, call: job.first.call }, now)
    job.events.push({ ...ending, call })
    return true
  }

  #admit(session: number, call: LockCall): EngineEvent | undefined {
    const { engine, reservations } = this.#node
    const open = this.#node.session(session)
    if (open === undefined || call.kind === 'cancel') return undefined
    const wasBacked = call.kind !== 'request' && this.#isOfInterest(open, call.lock)
    const persists = call.kind === 'unlock' ? makesOrphan(call) : (call.persistent ?? wasBacked)
    if (!wasBacked && !(persists && this.#backs(open))) return undefined
    const { claim, parent } = engine.reserved.backingOf(session, call.lock) ?? {}
    const needsRoom = persists && claim !== undefined && (call.kind === 'convert' || !wasBacked)
    // The previous node may have executed a repeated call.
    if (
      needsRoom &&
      !this.#node.isFailingOver(session) &&
      !reservations.hasRoomFor(this.#itemOf(claim))
    )
      return refusalOf(call, reservations.whyFull(this.#itemOf(claim)), 'quota')
    this.#stateOf(open).watched.set(call.call, { call, claim, parent })
    return undefined
  }

  #isOfInterest(open: OpenSession, lock: number): boolean {
    const { reserved } = this.#node.engine
    if (reserved.isBacked(open.session, lock)) return true
    return reserved.isPersistent(open.session, lock) && this.#backs(open)
  }

  #backs({ program }: OpenSession): boolean {
    return this.#node.view() !== undefined && !program.name.endsWith(LIBDLM)
  }

  #stateOf(open: OpenSession): SessionState {
    const state = this.#sessions.get(open) ?? { watched: new Map(), jobs: new Map() }
    this.#sessions.set(open, state)
    return state
  }

  /** Passes an event of the engine on, or holds it back (Y1). */
  onEvent(session: number, event: EngineEvent, now: Instant): void {
    const open = this.#node.session(session)
    const job = open !== undefined && 'lock' in event ? this.#jobFor(open, event) : undefined
    if (job === undefined || !('lock' in event)) {
      this.#node.notify(session, event, now)
      return
    }
    if (event.kind === 'completion' && event.call === job.undoing) job.undoing = undefined
    else job.events.push(event)
    // The answer to `leave-space` follows, and must not overtake this.
    if (event.kind === 'lost') this.#flush(job, now)
    this.#due.add(job)
  }

  #jobFor(open: OpenSession, event: LockEvent): Job | undefined {
    const { lock } = event
    const state = this.#sessions.get(open)
    const known = state?.jobs.get(lock)
    if (event.kind !== 'completion' && event.kind !== 'lost') return known
    const watched = event.kind === 'completion' ? state?.watched.get(event.call) : undefined
    if (watched !== undefined) state?.watched.delete(watched.call.call)
    const outcome = event.kind === 'completion' ? event.outcome : 'lost'
    if (CHANGE_NOTHING.includes(outcome)) return known
    if (!known && !watched && !this.#isOfInterest(open, lock)) return undefined
    const job = this.#jobOf(open, lock)
    if (outcome === 'granted') job.needsCommit = true
    if (watched !== undefined) noteCall(job, watched)
    return job
  }

  #jobOf(open: OpenSession, lock: number): Job {
    const { jobs } = this.#stateOf(open)
    const job = jobs.get(lock) ?? { open, lock, events: [], below: new Set(), needsCommit: false }
    jobs.set(lock, job)
    return job
  }

  deadline(now: Instant): Instant | undefined {
    const hasJobs = this.#due.size > 0 && this.#node.reservations.pending < PENDING_MAX
    return hasJobs || this.#hasOldOrphans ? now : this.#retryAt
  }

  /** Call this after each batch of inputs, while the engine takes calls. */
  work(now: Instant): void {
    if (this.#retryAt !== undefined && this.#retryAt <= now) {
      for (const job of this.#later) this.#due.add(job)
      this.#later.clear()
      this.#retryAt = undefined
    }
    if (this.#isFromOlder) {
      this.#findOlderLocks()
      this.#backOlderOrphans(now)
    }
    for (const job of this.#due) {
      if (this.#node.reservations.pending >= PENDING_MAX) break
      this.#due.delete(job)
      if ((job.awaits ?? job.undoing) === undefined && !this.#later.has(job)) this.#step(job, now)
    }
    if (!this.#isFromOlder)
      this.#hasOldOrphans = this.#node.engine.reserved.replaceOldOrphans(this.#isChanging, now)
  }

  /** Y6: an orphan must not depend on a reservation that may be uncommitted. */
  readonly #isChanging = (session: number, lock: number): boolean => {
    const open = this.#node.session(session)
    return open !== undefined && this.#sessions.get(open)?.jobs.has(lock) === true
  }

  #findOlderLocks(): void {
    const { engine, view, programOf, isRestored } = this.#node
    if (!this.#hasOlderLocks || view() === undefined || !isRestored()) return
    this.#hasOlderLocks = false
    for (const { session, lock, orphan } of [...engine.reserved.lasting()]) {
      const open = this.#node.session(session)
      if (programOf(session)?.name.endsWith(LIBDLM)) continue
      if (orphan !== undefined) this.#unbacked.push(this.#itemOf(orphan))
      else if (open !== undefined) this.#due.add(this.#jobOf(open, lock))
    }
  }

  /** Without room such an orphan stays in memory only. */
  #backOlderOrphans(now: Instant): void {
    const { reservations } = this.#node
    while (this.#retryAt === undefined && reservations.pending < PENDING_MAX) {
      const item = this.#unbacked.pop()
      if (item === undefined) return
      const onOutcome = (outcome: Outcome, at: Instant): void => {
        if (outcome !== 'retry') return
        this.#unbacked.push(item)
        this.#retryAt ??= at + RETRY_MS
      }
      reservations.put(item, onOutcome, now)
    }
  }

  #step(job: Job, now: Instant): void {
    const { open, lock, orphan } = job
    const backing = this.#node.engine.reserved.backingOf(open.session, lock)
    // Y4: after a failover the reservations are another node's business.
    if (backing === undefined || this.#node.session(open.session) !== open) return
    const stays = backing.stays === true && this.#backs(open)
    const parent = backing.parent ?? job.parent
    if (parent !== undefined && job.stayed !== stays) {
      const above = this.#jobOf(open, parent)
      Object.assign(job, { parent, stayed: stays, awaits: 'parent' })
      above.below.add(job)
      this.#due.add(above)
    } else if (orphan === undefined)
      this.#reconcile(job, backing, stays ? backing.claim : undefined, now)
    // An adoption that was given back leaves the orphan as it was.
    else if (orphan.claim === undefined) this.#finish(job, now)
    else this.#reconcile(job, backing, orphan.claim, now)
  }

  /** Commits the lock's claim, and then ends its other reservations (Y3). */
  #reconcile(job: Job, backing: LockBacking, claim: string | undefined, now: Instant): void {
    const { engine, reservations } = this.#node
    const own = engine.reserved.backing(backing.name)
    if (job.kept?.text !== claim)
      job.kept = job.needsCommit ? undefined : own.find(({ text }) => text === claim)
    const inherited = (backing.inherits ?? []).flatMap((name) => engine.reserved.backing(name))
    const stale = [...inherited, ...own].find(({ id }) => id !== job.kept?.id)
    if (claim !== undefined && job.kept === undefined) this.#put(job, this.#itemOf(claim), now)
    else if (stale === undefined) this.#finish(job, now)
    else {
      job.needsCommit = true
      reservations.end(stale.id, 'backing', this.#await(job), now)
    }
  }

  #put(job: Job, item: AttachedItem, now: Instant): void {
    const { reservations } = this.#node
    if (job.isFull && job.first !== undefined) {
      const refusal = refusalOf(job.first, reservations.whyFull(item), 'quota') as LockEvent
      this.#undo(job, job.first, refusal, now)
    } else reservations.put(item, this.#await(job, item), now)
  }

  /** Makes the job wait for the primary. Returns what continues it. */
  #await(job: Job, item?: AttachedItem): (outcome: Outcome, now: Instant) => void {
    job.awaits = 'commit'
    return (outcome, now) => {
      job.awaits = undefined
      if (outcome === 'done' && item !== undefined) job.kept = item
      if (outcome === 'full') this.#onFull(job)
      if (outcome === 'done' || outcome === 'gone' || job.isFull) this.#due.add(job)
      else {
        this.#later.add(job)
        this.#retryAt ??= now + RETRY_MS
      }
    }
  }

  /** Only a new lock can be given back. Any other job waits for room. */
  #onFull(job: Job): void {
    job.isFull = job.first !== undefined
    for (const child of job.below) {
      this.#onFull(child)
      if (child.isFull) this.#resume(job, child)
    }
  }

  #resume({ below }: Job, child: Job): void {
    below.delete(child)
    child.awaits = undefined
    this.#due.add(child)
  }

  #finish(job: Job, now: Instant): void {
    this.#stateOf(job.open).jobs.delete(job.lock)
    this.#flush(job, now)
    for (const child of job.below) this.#resume(job, child)
  }

  /** Gives a new lock back, and replaces its grant by `ending` (Y2). */
  #undo(job: Job, first: LockCall, ending: LockEvent, now: Instant): void {
    const { call, lock } = first
    const orphan = first.kind === 'adopt' && first.redeem === undefined
    const later = job.events.filter((one) => one.kind === 'completion' && one.call !== call)
    job.events = [ending, ...later]
    Object.assign(job, { undoing: call, first: undefined, isFull: false })
    if (orphan) job.orphan = {}
    const unlock = { kind: 'unlock', call, lock, ...(orphan && { orphan }) } as const
    this.#node.engine.handle({ kind: 'call', session: job.open.session, call: unlock }, now)
  }

  #flush(job: Job, now: Instant): void {
    for (const event of job.events.splice(0)) this.#node.notify(job.open.session, event, now)
  }

  /** An id is never used again, because the primary ignores one that has ended. */
  #itemOf(text: string): AttachedItem {
    const view = this.#node.view()
    const self = view?.members.find(({ node }) => node === this.#node.self)
    this.#ids += 1
    const id = BACKING_PREFIX + [view?.founded, self?.joined, self?.id, this.#ids].join('.')
    // Y5: an orphan too many blocks others, but a lost one lets them in.
    return { id, text, forMs: FOREVER, mayReappear: true }
  }
}

function isGrant(event: LockEvent): boolean {
  return event.kind === 'completion' && event.outcome === 'granted'
}

function makesOrphan(call: LockCall): boolean {
  return call.kind === 'unlock' && call.orphan === true
}

/** Notes a call that has completed. */
function noteCall(job: Job, { call, claim, parent }: Watched): void {
  job.parent ??= parent
  if (makesOrphan(call)) Object.assign(job, { orphan: { claim }, first: undefined, isFull: false })
  else if (call.kind === 'request' || call.kind === 'adopt') job.first = call
}
