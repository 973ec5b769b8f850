/**
 * Black-box checker for the locks of all programs: it uses only what the client library exposes. Together
 * with the programs themselves it checks these properties:
 *
 * - A lock's signal has aborted before another program gets a conflicting lock. A stalled program finds
 *   `held` false by then. Fencing tokens increase, and no valid value is stale.
 * - No callback begins without its lock, and no blocking callback overtakes a grant.
 * - A plain `close` unlocks nothing under a callback, and a drain nothing in use before its time is up.
 * - A semaphore never has more slots in use than its size.
 * - A cached lock that blocks another one gets its blocking notice.
 * - Each call ends within its timeout, and only with an error that a logged fault or another program explains.
 * - In `rolling-restarts` no lock is lost, no call fails, and no request loses its queue position.
 * - In `one-node-fails`, `all-crash-in-grace` and `killed-alone` no lock is lost either.
 * - After `close` nothing keeps a process alive, and the nodes have only orphans of the program.
 */

import {
  ConnectError,
  type Lock,
  type LockHandle,
  LockLostError,
  SessionClosedError,
} from '@holdfast/client'
import { Violation } from '../checkers/checker.ts'
import { type Claim, conflict } from '../checkers/conflict.ts'
import type { IsExempt } from '../checkers/exemptions.ts'
import { grantedTimeoutMs, hasOtherTiming } from '../faults/tolerances.ts'
import type { World } from '../world/world.ts'
import { AccessFile } from './access-file.ts'
import type { Process } from './process.ts'

/** A grant waits this long for the registration of its session. */
const REGISTER_MS = 250

/** What the checker reads of a lock. */
export type Held = Pick<LockHandle, 'mode' | 'token' | 'held' | 'signal'> &
  Partial<Pick<LockHandle, 'range'>>

/** A lock from its grant until its program begins to unlock it, or its signal aborts. */
export interface Entry<Kind extends Held = Held> {
  readonly process: Process
  readonly key: string
  readonly lock: Kind
  readonly owner?: string | undefined
  /** How many slots of a semaphore the lock stands for, and how many there are. */
  readonly share?: { readonly weight: number; readonly slots: number }
  /** True if the program has asked to lose the lock after `maxHoldMs`. */
  readonly hasHoldLimit?: boolean
  isOfCallback?: boolean
}

/** A ticket in a job queue, which delivers it at least once. */
export interface OpenTicket {
  readonly text: string
  readonly key: string
  /** The fencing token of the lock that was handed over. */
  readonly token: bigint | undefined
  readonly goodUntil: number
  /** How many calls of `redeem` have begun, and how many of them have found nothing. */
  attempts: number
  misses: number
  isRedeemed?: boolean
}

interface FailedCall {
  /** When its job began. A job may learn of a loss much later, as at the unlock of a parent lock. */
  readonly since?: number | undefined
  /** True if the manual lets the call fail with any one node. */
  readonly needsEachNode?: boolean
}

/** A request in EX. Its owner is unique. */
interface Request {
  readonly process: Process
  readonly owner: string
  readonly askedAt: number
}

export class ProgramChecker {
  readonly tickets: OpenTicket[] = []
  /** The names of persistent locks that no program unlocks, adopts or purges, each with its process. */
  readonly expectedOrphans = new Map<string, Process>()
  readonly isExempt: IsExempt
  readonly faults: World['faultLog']
  readonly access: AccessFile
  readonly counts: World['counts']
  readonly #world: World
  readonly #entries = new Set<Entry>()
  readonly #tokens = new Map<string, bigint>()
  /** For each resource, the highest number that was confirmed as written. */
  readonly #confirmed = new Map<string, number>()
  /** Maps each request that was overtaken in a queue to the one that overtook it. */
  readonly #passed = new Map<string, string>()
  readonly #judged = new WeakSet<object>()
  #written = 0
  #requests = 0

  constructor(world: World) {
    this.#world = world
    this.isExempt = world.isExempt
    this.access = new AccessFile(world.simulation)
    this.faults = world.faultLog
    this.counts = world.counts
  }

  /** True when the nodes of this world only stop gracefully. */
  get isFaultless(): boolean {
    return this.#world.options.mayLose === 'nothing'
  }

  /** True when this world may cost a program its locks. */
  get mayPause(): boolean {
    return this.#world.options.mayLose === undefined
  }

  /** True when no fault of this world may cost a ticket or a marker. */
  get keepsReservations(): boolean {
    return this.#world.options.reservations === 'kept'
  }

  /** A hand-over may lose its lock only where any holder may. */
  assertMayFailHandOver(entry: Entry, error: unknown): void {
    if (LockLostError.is(error) && !entry.process.isClosed) this.#assertMayLose(entry, error)
  }

  /** True when the nodes of this world may run out of lock capacity. */
  get hasQuota(): boolean {
    return this.#world.options.locksMax !== undefined
  }

  note(program: string, what: string, detail?: unknown): void {
    const { simulation } = this.#world
    simulation.trace.add(simulation.now, program, what, detail)
  }

  /** A block beyond the program's own limit costs its locks, as a pause of its whole process does. */
  noteStall(process: Process, how: 'block' | 'pause', forMs: number): void {
    const { program, mayBlockMs } = process
    this.note(program, `stands still in a ${how}`, forMs)
    process.wasPaused = how === 'pause' || forMs > mayBlockMs
    this.faults.add({ kind: process.wasPaused ? 'outage' : 'block', program }, forMs)
  }

  /** Call this as the first step of a callback. */
  enterCallback(entry: Entry): void {
    const { process, key, lock } = entry
    if (!lock.held)
      throw new Violation('programs', `a callback of ${process.program} began without ${key}`)
    entry.isOfCallback = true
    this.enter(entry)
  }

  enter(entry: Entry): void {
    const { lock } = entry
    this.#entries.add(entry)
    this.granted(entry)
    const onEnd = (): void => {
      if (!this.#entries.delete(entry) || !LockLostError.is(lock.signal.reason)) return
      const error = lock.signal.reason
      if (entry.hasHoldLimit && this.isExempt('held-too-long', { message: error.message })) return
      this.#world.counts.lostLocks += 1
      this.#judgeLoss(entry, error)
    }
    if (lock.signal.aborted) onEnd()
    else lock.signal.addEventListener('abort', onEnd)
  }

  #judgeLoss(entry: Entry, error: LockLostError): void {
    const { process, key, lock } = entry
    // A lock in NL is no work.
    const isDraining = this.now < process.drainsUntil && lock.mode !== 'NL'
    const isAwaited = entry.isOfCallback === true && process.drainsUntil === -Infinity
    if ((isDraining || isAwaited) && error.reason === 'asked')
      throw new Violation('programs', `the drain of ${process.program} unlocked ${key} early`)
    if ((process.isClosed && !isDraining) || error.reason === 'lockspace-left')
      this.assertExcused(process, `lost ${key}`, error)
    else this.#assertMayLose(entry, error)
  }

  #assertMayLose(entry: Entry, error: LockLostError): void {
    const { process, key } = entry
    const { program, observed } = process
    this.#judged.add(error)
    this.note(program, `lost ${key}`, String(error))
    if (this.#isLostWithRight(program, error) || this.#isRevoked(program, error)) return
    const timeoutMs = Math.min(process.timeoutMs, grantedTimeoutMs(this.#world))
    const exceedsTolerance = this.#exceeds(process, timeoutMs)
    if (this.isExempt('lock-lost-in-faults', { exceedsTolerance })) return
    // The loss of one session ends all locks of its program.
    const grants = timeoutMs === 0 ? [] : [...observed.unregisteredGrants.values()]
    const unregistered = {
      wasGrantedInFailure: grants.some((at) =>
        this.faults.hadFailure(program, at, at + REGISTER_MS),
      ),
      exceedsStallTolerance: this.#exceeds(process, 0),
    }
    if (this.isExempt('granted-unregistered', unregistered)) return
    this.#reportLoss(program, `lost ${key}`, error)
  }

  #reportLoss(program: string, what: string, error: unknown, since = this.now): void {
    const { faults } = this
    const sentence = `${program} ${what} after ${faults.describe(program, since)}: ${error}`
    const kind = LockLostError.is(error) ? 'lost-lock' : 'failed-call'
    this.#world.report({ kind, checker: 'programs', sentence })
  }

  #exceeds({ program, host }: Process, timeoutMs: number, since = this.now): boolean {
    if (this.access.wasJustRemoved(program, since)) return true
    if (hasOtherTiming(this.#world)) return this.faults.hadFailure(program, -Infinity, this.now)
    return this.faults.exceeds({ program, timeoutMs, host: host?.name }, since)
  }

  #isRevoked(program: string, error: unknown, since = this.now): boolean {
    const reason = LockLostError.is(error) || SessionClosedError.is(error) ? error.reason : ''
    const hadRevocation = this.faults.hadRevocation(program, since)
    return this.isExempt('revoked-by-operator', { reason, hadRevocation })
  }

  #isLostWithRight(program: string, error: unknown, since = this.now): boolean {
    if (!LockLostError.is(error)) return false
    const wasDenied = this.access.hasJustDenied(program, error.resource.space, since)
    return this.isExempt('failed-over-without-right', { reason: error.reason, wasDenied })
  }

  /** True if a recovery has waited for the session of a dead program since then, and cancellations with it. */
  mayHaveMissedCancel(since: number): boolean {
    return this.isExempt('granted-before-cancel', {
      wasAwaiting: this.#world.sessionsAwaitedUntil > since,
    })
  }

  get now(): number {
    return this.#world.simulation.now
  }

  lastTokenOf(key: string): bigint | undefined {
    return this.#tokens.get(key)
  }

  /** The shortest lease among the nodes that have one. */
  get shortestLeaseMs(): number {
    const leases = this.#world.nodes.map(
      (node) => node.machine?.membership.leaseRemaining(node.localNow()) || Infinity,
    )
    return Math.min(...leases)
  }

  get promiseMs(): number {
    return this.#world.options.timing.promiseMs
  }

  leave(entry: Entry): void {
    this.note(entry.process.program, 'unlocks', entry.key)
    this.#entries.delete(entry)
  }

  /** Call this after each grant, also that of a conversion. */
  granted(entry: Entry): void {
    const {
      process: { program },
      key,
      lock,
    } = entry
    this.note(program, 'has', { key, mode: lock.mode, token: lock.token, held: lock.held })
    this.#world.counts.grants += 1
    if (!lock.held) return
    for (const other of this.#entries) {
      if (other === entry || other.key !== key || other.process.isKilled) continue
      if (!conflict(claimOf(other), claimOf(entry)) || !this.#reliesOn(other)) continue
      const theirs = `${other.process.program} had ${other.lock.mode}, and its signal was silent`
      throw new Violation('programs', `${program} got ${lock.mode} on ${key} while ${theirs}`)
    }
  }

  #reliesOn({ process, lock }: Entry): boolean {
    if (this.isExempt('suspended-holder', { hostState: process.host?.state })) return false
    const readHeld = (): boolean => process.run(() => lock.held)
    return !this.isExempt('stalled-holder', { isStalled: process.isStalled, readHeld })
  }

  /** Call this when a caller has entered the semaphore of that size. */
  assertWithinLimit({ process, lock }: Entry, slots: number): void {
    const sum = (some: readonly Entry[]): number =>
      some.reduce((total, { share }) => total + (share?.weight ?? 0), 0)
    const inside = [...this.#entries].filter((one) => one.share?.slots === slots)
    if (!lock.held || sum(inside) <= slots) return
    const used = sum(inside.filter((one) => !one.process.isKilled && this.#reliesOn(one)))
    if (used <= slots) return
    throw new Violation('programs', `with ${process.program}, ${used} of ${slots} slots are in use`)
  }

  /** Call this for a new lock in EX. */
  assertNewest({ process: { program }, key, lock }: Entry<Lock>): void {
    const { token = 0n, value } = lock
    if (!lock.held) return
    const last = this.#tokens.get(key) ?? 0n
    if (token <= last) {
      throw new Violation('programs', `${program} got the token ${token} of ${key} after ${last}`)
    }
    this.#tokens.set(key, token)
    // A resource without locks forgets its value.
    if (value?.valid !== true || value.bytes.length === 0) return
    const [read, confirmed] = [Number(Buffer.from(value.bytes)), this.#confirmed.get(key) ?? 0]
    if (read >= confirmed) return
    throw new Violation('programs', `${program} read ${read} from ${key} after ${confirmed}`)
  }

  /** A unique owner name, which identifies one request in lock listings. */
  newOwner(program: string): string {
    this.#requests += 1
    return `request ${this.#requests} of ${program}`
  }

  /** Call this for a grant in EX. `earlier`: the requests that were in the queue before this one was made. */
  assertFifoOrder({ process, owner, askedAt }: Request, earlier: readonly string[]): void {
    const { program, observed } = process
    const later = this.#passed.get(owner)
    for (const other of earlier) this.#passed.set(other, owner)
    if (later === undefined) return
    const facts = {
      failedBeforeQueued: this.faults.hadFailure(program, askedAt, observed.queuedAt.get(owner)),
      // The client then asks again, in a new session.
      mayHaveLostSession:
        this.#exceeds(process, 0, askedAt) || this.faults.hadRevocation(program, askedAt),
    }
    if (this.isExempt('place-lost-in-faults', facts)) return
    const faults = this.faults.describe(program, askedAt)
    throw new Violation('programs', `${owner} lost its place to ${later}, after ${faults}`)
  }

  /** Lets `write` write a value that is higher than all before it. */
  async write(key: string, write: (value: Uint8Array) => Promise<void>): Promise<void> {
    this.#written += 1
    const number = this.#written
    await write(Uint8Array.from(Buffer.from(String(number))))
    this.#confirmed.set(key, Math.max(number, this.#confirmed.get(key) ?? 0))
  }

  /** A program has lost a lock or a session. That is a failure, unless the log of faults explains it. */
  assertExcused(process: Process, what: string, error: unknown, call: FailedCall = {}): void {
    const { program, isClosed } = process
    this.note(program, what, String(error))
    const isEnd = LockLostError.is(error) || SessionClosedError.is(error)
    if (isClosed && isEnd && error.reason === 'asked') return
    if (LockLostError.is(error) && error.reason === 'lockspace-left') {
      if (error.resource.space === 'opened') return
      throw new Violation('programs', `${program} ${what} for a wrong reason: ${error}`)
    }
    // The loss of a lock was judged when its signal aborted.
    if (this.#judged.has(LockLostError.find(error) ?? {})) return
    if (!this.#isExplained(process, error, call)) this.#reportLoss(program, what, error, call.since)
  }

  #isExplained(process: Process, error: unknown, call: FailedCall): boolean {
    const { since = this.now, needsEachNode = false } = call
    const { program, hasJustWoken, wasPaused, observed } = process
    // A session without locks has no extension, so its calls do not get the session timeout.
    const exceedsStallTolerance = this.#exceeds(process, 0, since)
    const hadFailure = needsEachNode && this.faults.hadFailure(program, since, this.now)
    const isOpening = observed.isOpening === true && SessionClosedError.is(error)
    return (
      this.#isLostWithRight(program, error, since) ||
      this.#isRevoked(program, error, since) ||
      this.isExempt('call-failed-in-faults', { exceedsStallTolerance }) ||
      this.isExempt('needed-each-node', { hadFailure }) ||
      this.isExempt('only-node-away', { triedAddresses: addressesIn(error) }) ||
      this.isExempt('paused-while-opening', { wasJustPaused: hasJustWoken && wasPaused, isOpening })
    )
  }
}

/** How many addresses have failed. A simulated dial fails only while its node does not run. */
function addressesIn(error: unknown): number {
  return ConnectError.is(error) ? new Set(error.attempts.map(({ address }) => address)).size : 0
}

function claimOf({ lock: { mode, range }, owner }: Entry): Claim {
  return { mode, range, owner }
}
