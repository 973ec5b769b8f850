/** `holdfast release`: revokes one lock or semaphore from all its holders, frees its orphans, and removes the markers of its job. */
import {
  CallRefusedError,
  type Cluster,
  type LockReport,
  type ResourceAddress,
  type SessionReport,
} from '@holdfast/client'
import { markerName, reservedFor } from '@holdfast/client/internal'
import {
  isAuxiliary,
  keyOfSession,
  nameOfSession,
  readSemaphore,
  semaphoreOf,
  sessionOf,
  shownName,
} from '@holdfast/console/internal'
import { writeResource } from '@holdfast/lock-engine/internal/script'
import { confirm } from '../../io/confirm.ts'
import { EXIT, usageError } from '../../io/exit-code.ts'
import { wrap } from '../../io/fit-text.ts'
import type { Terminal } from '../../io/terminal.ts'
import { idOf } from '../inspect/locks-table.ts'
import { whoHas, whose } from '../inspect/show.ts'
import { findLocks } from '../queries/find-locks.ts'
import { connectionsOf, readSessions } from '../queries/find-sessions.ts'
import { isMarker, type NamedLock, type ResolvedLock, resolveLock } from '../queries/named-lock.ts'
import {
  ACK_TIMEOUT_MS,
  assertReason,
  describeOrphans,
  type Find,
  listTargets,
  namesOf,
  REVOKE_TIMEOUT_MS,
  type RevocationTargets,
  type RevokeFlags,
  reportStillHeld,
  whileHeld,
} from './revoked-locks.ts'

/** A program that is silent for so long will not answer. */
const BLOCKED_MS = 4_000

export interface ReleaseFlags extends RevokeFlags {
  readonly force?: boolean
}

/** Resolves with the exit code when the lock is free. */
export async function release(
  cluster: Cluster,
  { reason, yes, force, ...named }: ReleaseFlags & NamedLock,
  terminal: Terminal,
): Promise<number> {
  assertReason(reason)
  const how = { mayGuess: false, withRecipes: true }
  const resolved = await resolveLock(cluster, named, terminal, how)
  const { resource, shown, semaphore } = resolved
  const { taken, find } = await targetsOf(cluster, resolved)
  if (taken.locks.length === 0) {
    terminal.tell(`no program holds ${shown}`, { event: 'free' })
    return EXIT.ok
  }
  const main = taken.locks.filter((lock) => !semaphoreOf(lock) || !isAuxiliary(lock))
  const listed = main.length > 0 ? main : taken.locks
  const who = listed.flatMap((lock) =>
    wrap(`  ${semaphore ? `${shownName(lock)}: ` : ''}${whoHas(lock)}`, terminal.screen),
  )
  if (force !== true) throw usageError([whyForce(listed, resolved), ...who])
  const name = semaphore ? shown : namesOf(listed.slice(0, 1))
  const again = taken.locks.some(isMarker) ? ['The job can then run again.'] : []
  terminal.tell([`This takes ${name} from`, ...who, ...again], { event: 'asked' })
  if (yes !== true) await confirm(terminal)
  const revoker = new Revoker(cluster, reason, terminal)
  for await (const { left, waitedMs } of whileHeld(taken, find)) {
    if (waitedMs >= REVOKE_TIMEOUT_MS)
      return reportStillHeld(terminal, `${name} is still held.`, left)
    for (const lock of left) await revoker.revoke(lock)
    for (const locks of Map.groupBy(left, sessionOf).values()) await revoker.endIfSilent(locks)
  }
  // After an adoption, the orphans below this lock no longer depend on it, so they may remain.
  const orphans = (await findLocks(cluster, { resource, below: true })).filter(
    ({ orphan }) => orphan,
  )
  const rest = orphans.length === 0 ? '' : `, but some locks stay as ${describeOrphans(orphans)}`
  const fields = { event: 'free', orphans: orphans.map((one) => one.resource) }
  terminal.tell(`done: the holders have lost ${name}${rest}`, fields)
  return EXIT.ok
}

function whyForce(locks: readonly LockReport[], { shown, semaphore }: ResolvedLock): string {
  if (semaphore) return `${shown} is a semaphore: name one slot, or add --force to take all from`
  return locks.every(reservedFor)
    ? 'the lock is reserved, and that ends by itself. Only --force takes it from'
    : 'the lock is held, and its program may still use it: add --force to take it from'
}

/** A slot goes with its holder's permit, without which no other caller would ask for it. */
async function targetsOf(
  cluster: Cluster,
  { resource, semaphore: named }: ResolvedLock,
): Promise<{ readonly taken: RevocationTargets; readonly find: Find }> {
  const findOwn: Find = () => findWithMarkers(cluster, resource)
  const own = await listTargets(findOwn)
  const slot = own.locks.find((lock) => semaphoreOf(lock) && !isAuxiliary(lock))
  const semaphore = named ?? (slot && semaphoreOf(slot))
  if (semaphore === undefined) return { taken: own, find: findOwn }
  const find: Find = () => readSemaphore(semaphore, (filter) => findLocks(cluster, filter))
  const all = await listTargets(find)
  if (named || slot === undefined) return { taken: all, find }
  const unit = BigInt(slot.resource.name.slice(semaphore.name.length + 1))
  const isPermit = (lock: LockReport): boolean =>
    keyOfSession(lock) === keyOfSession(slot) &&
    lock.range !== undefined &&
    lock.range.start <= unit &&
    unit <= lock.range.end
  return { taken: { locks: [slot, ...all.locks.filter(isPermit)] }, find }
}

async function findWithMarkers(
  cluster: Cluster,
  resource: ResourceAddress,
): Promise<readonly LockReport[]> {
  const locks = await findLocks(cluster, { resource })
  const marked = { ...resource, name: markerName(resource.name) }
  return [...locks, ...(await findLocks(cluster, { resource: marked })).filter(isMarker)]
}

/** Requests the revocation of each lock until a node accepts it. */
class Revoker {
  readonly #cluster: Cluster
  readonly #reason: string | undefined
  readonly #terminal: Terminal
  /** When a node agreed to revoke each lock, by `revocationKey`. */
  readonly #agreedAt = new Map<string, number>()
  /** How often the nodes have refused each lock, by `revocationKey`. */
  readonly #refusals = new Map<string, number>()
  readonly #silentSessions = new Set<string>()

  constructor(cluster: Cluster, reason: string | undefined, terminal: Terminal) {
    this.#cluster = cluster
    this.#reason = reason
    this.#terminal = terminal
  }

  async revoke(lock: LockReport): Promise<void> {
    const key = revocationKey(lock)
    if (this.#agreedAt.has(key)) return
    try {
      await this.#cluster.revoke(idOf(lock), this.#reason)
      this.#agreedAt.set(key, performance.now())
    } catch (error) {
      if (!CallRefusedError.is(error)) throw error
      const refusals = (this.#refusals.get(key) ?? 0) + 1
      this.#refusals.set(key, refusals)
      // The first refusal may only mean that the lock has just gone.
      if (refusals !== 2) return
      this.#terminal.tell(`${error.message}. This command waits.`, { event: 'waiting' })
    }
  }

  /**
   * A program that blocks its event loop cannot acknowledge, yet its session stays alive, so only ending the
   * session frees the locks. The operator's confirmation covers that only if the program loses nothing else.
   */
  async endIfSilent(taken: readonly LockReport[]): Promise<void> {
    const lock = taken.find((one) => this.#isOverdue(one, BLOCKED_MS))
    if (lock === undefined || this.#silentSessions.has(sessionOf(lock))) return
    // A program that runs may take longer, because it waits for its work.
    const isOwn = (one: SessionReport): boolean => connectionsOf(one).includes(sessionOf(lock))
    const silentMs = (await readSessions(this.#cluster)).known.find(isOwn)?.silentMs ?? Infinity
    if (silentMs < BLOCKED_MS && !this.#isOverdue(lock, ACK_TIMEOUT_MS)) return
    const session = sessionOf(lock)
    this.#silentSessions.add(session)
    const all = await findLocks(this.#cluster, { session })
    const rest = all.filter((one) => !taken.some((gone) => gone.lock === one.lock))
    if (rest.length === all.length) return
    // An NL lock on an ancestor only serves as a parent, like the root of web locks.
    const isParent = (one: LockReport): boolean =>
      one.granted === 'NL' && one.queue === 'granted' && isBelow(lock, one)
    const others = rest.filter((one) => !isBelow(one, lock) && !isParent(one))
    const name = nameOfSession(lock)
    const silence = `${whose(lock)} does not answer. Its session ${name}`
    const fields = { event: 'no-answer', sessions: [session] }
    if (others.length > 0) {
      const advice = `This command waits. To take all these locks now: holdfast end-session ${name}`
      this.#terminal.tell([`${silence} also holds or wants ${namesOf(others)}.`, advice], fields)
      return
    }
    this.#terminal.tell(`${silence} has no other lock, so this command ends it.`, fields)
    await this.#cluster.revoke(session, this.#reason).catch((error: unknown) => {
      // The session may have ended by itself meanwhile.
      if (!CallRefusedError.is(error)) throw error
    })
  }

  #isOverdue(lock: LockReport, afterMs: number): boolean {
    const agreedAt = this.#agreedAt.get(revocationKey(lock)) ?? Number.POSITIVE_INFINITY
    return lock.orphan !== true && performance.now() - agreedAt >= afterMs
  }
}

/** A lock that has moved, or has become an orphan, needs another revocation. */
function revocationKey(lock: LockReport): string {
  return lock.orphan === true ? `orphan ${idOf(lock)}` : idOf(lock)
}

function isBelow(lock: LockReport, above: LockReport): boolean {
  return writeResource(lock.resource).startsWith(`${writeResource(above.resource)} > `)
}
