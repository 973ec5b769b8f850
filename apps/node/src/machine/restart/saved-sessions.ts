/**
 * The registry of a node that has always been alone: the sessions that it keeps on disk. Their extensions outlast
 * the node's own lease, so their locks survive a crash. See `saved-record.ts` for the design.
 *
 * Invariant (K1): an extended lease is granted only after the session's id is durable, and the id stays until
 * that lease expires or the client closes the session. If the lease came first and the node crashed before
 * the write, the next incarnation would grant the client's locks again without waiting for it.
 */
import { earliestOf, type Instant, type Millis } from '@holdfast/primitives'
import type { Extension, Route } from '@holdfast/recovery/internal'
import type { RestartParts, Restoring } from './restoring.ts'
import { WRITE_THE_LIST } from './saved-record.ts'

/**
 * The restart file covers `keptMs` plus this long after a write, so the node rewrites it within this interval.
 */
const RESTART_FILE_SLACK_MS: Millis = 5_000

interface Listed {
  /** When its last extended lease expires (K1). */
  until: Instant
  isWritten: boolean
}

export class SavedSessions {
  readonly #node: RestartParts
  readonly #restoring: Restoring
  /** Ordered by lease expiry, earliest first. */
  readonly #listed = new Map<string, Listed>()
  #saveRequests: { readonly id: string; readonly onSaved: () => void }[] = []
  /** The write that is under way. */
  #writing: { readonly at: Instant; readonly listed: readonly Listed[] } | undefined
  #isChanged = false
  #triedAt: Instant = Number.NEGATIVE_INFINITY
  #writtenAt: Instant = Number.NEGATIVE_INFINITY
  #peerHeardAt: Instant = Number.NEGATIVE_INFINITY
  #isFrozen = false

  constructor(node: RestartParts, restoring: Restoring) {
    this.#node = node
    this.#restoring = restoring
  }

  /**
   * Another node may want to join, so stop granting extended leases. It can join once they have all expired
   * (K4).
   */
  onPacket(now: Instant): void {
    this.#peerHeardAt = now
  }

  #mayGrantLease(now: Instant): boolean {
    const { keptMs, isAlone, stays } = this.#node
    return (
      keptMs > 0 && !this.#isFrozen && now >= this.#peerHeardAt + keptMs && isAlone() && stays()
    )
  }

  has(id: string): boolean {
    return this.#listed.get(id)?.isWritten === true
  }

  extend(
    { id, phase }: Route,
    wantedMs: Millis,
    onSaved: () => void,
    now: Instant,
  ): Extension | undefined {
    if (!this.#mayGrantLease(now) || this.#restoring.waitsFullLease) return undefined
    const forMs = Math.min(wantedMs, this.#node.keptMs)
    if (this.#renewSaved(id, now)) return { forMs, isRegistered: true }
    // With this offer a client of 0.5.0 would keep its earlier extension, which the disk may no longer cover.
    if (phase === 'attached' && !this.#restoring.awaited.has(id)) return undefined
    const listed = this.#listed.get(id) ?? { until: now, isWritten: false }
    this.#renew(id, listed, now)
    this.#saveRequests.push({ id, onSaved })
    this.#isChanged = true
    return { forMs, isRegistered: false }
  }

  #renewSaved(id: string, now: Instant): boolean {
    const listed = this.#listed.get(id)
    if (
      listed?.isWritten !== true ||
      now > this.#writtenAt + RESTART_FILE_SLACK_MS ||
      !this.#mayGrantLease(now)
    )
      return false // K1
    this.#renew(id, listed, now)
    return true
  }

  #renew(id: string, listed: Listed, now: Instant): void {
    listed.until = now + this.#node.keptMs
    this.#listed.delete(id)
    this.#listed.set(id, listed)
  }

  /** Removes a session whose client no longer relies on any lock. */
  remove(id: string): void {
    if (this.#listed.delete(id)) this.#isChanged = true
  }

  /** The node stops, and no listed session has a lock. */
  clear(): void {
    this.#listed.clear()
  }

  /** Stops updates, because graceful shutdown writes the record itself. */
  freeze(): void {
    this.#isFrozen = true
  }

  /** Call this after each input. */
  watch(now: Instant): void {
    const { record, keptMs } = this.#node
    if (
      this.#isFrozen ||
      (this.#listed.size === 0 && record.saved === undefined && this.#saveRequests.length === 0)
    )
      return
    for (const [id, { until }] of this.#listed) {
      if (until > now) break
      this.remove(id)
    }
    if (this.#writing !== undefined) return
    if (this.#listed.size === 0) {
      this.#answer(now)
      if (this.#restoring.isOver) record.forget()
    } else if (this.#isChanged || now >= this.#triedAt + RESTART_FILE_SLACK_MS / 2) {
      this.#isChanged = false
      this.#triedAt = now
      this.#writing = { at: now, listed: [...this.#listed.values()] }
      const ids = [...new Set([...this.#listed.keys(), ...this.#restoring.awaited])]
      record.save(
        { keptMs: Math.max(keptMs, this.#restoring.leftMs(now)), ids },
        WRITE_THE_LIST,
        now,
      )
    }
  }

  onStored(isStored: boolean, now: Instant): void {
    const { at = now, listed = [] } = this.#writing ?? {}
    this.#writing = undefined
    if (isStored) this.#writtenAt = at
    for (const one of listed) one.isWritten ||= isStored
    this.#answer(now)
  }

  /** Responds to the save requests that are not waiting for another write. */
  #answer(now: Instant): void {
    const saveRequests = this.#saveRequests
    this.#saveRequests = []
    for (const ask of saveRequests) {
      if (this.#renewSaved(ask.id, now)) ask.onSaved()
      else if (this.#isChanged && this.#listed.has(ask.id) && !this.#isFrozen)
        this.#saveRequests.push(ask)
    }
  }

  deadline(): Instant | undefined {
    const [first] = this.#listed.values()
    if (first === undefined || this.#isFrozen) return undefined
    return earliestOf(
      first.until,
      this.#writing === undefined ? this.#triedAt + RESTART_FILE_SLACK_MS / 2 : undefined,
    )
  }
}
