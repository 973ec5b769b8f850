/**
 * The second session of a program, on another node. It has a backup of each lock that the program holds for longer
 * than a moment. So the program keeps those locks when the node of its first session dies.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { BackupState } from '@holdfast/session'
import type { BackupNews, Session } from '../session/session.ts'

/** The pause after a failed attempt to open the second session, ms. It doubles up to the longest one. */
const FIRST_PAUSE_MS: Millis = 1_000
const PAUSE_MS_MAX: Millis = 30_000

export interface SecondSessionOptions {
  /** Opens a session on the next address. */
  readonly open: () => Promise<Session>
  /** Prepares the session, so that it can ask for locks. */
  readonly prepare: (session: Session) => Promise<unknown>
  /** How many addresses there are. A program with one address asks its node for more. */
  readonly countAddresses: (first: Session) => Promise<number>
  readonly now: () => Instant
}

export class SecondSession {
  readonly #options: SecondSessionOptions
  /** The session whose locks have backups. */
  #first: Session | undefined
  #second: Session | undefined
  /** The next second session, while it opens the lockspaces. */
  #preparing: Session | undefined
  #opening: Promise<void> | undefined
  /** The calls of `backUp` that wait for an answer of the second node, oldest first. The node answers in about that order. */
  readonly #waiting = new Set<{ readonly lock: number; end(hasBackup: boolean): void }>()
  /** The locks of the calls of `backUp` that the first session has not heard yet. */
  readonly #wished: number[] = []
  #pauseMs = FIRST_PAUSE_MS
  #openAt: Instant = Number.NEGATIVE_INFINITY

  constructor(options: SecondSessionOptions) {
    this.#options = options
  }

  is(session: Session): boolean {
    return this.#second === session || this.#preparing === session
  }

  /** The session that calls are made in has changed. */
  follow(first: Session): void {
    if (this.#first !== first) this.close()
    this.#first = first
  }

  /** Passes the news of one session on to the other one. */
  hear(from: Session, news: BackupNews): void {
    if (news.kind === 'no-backups' || news.kind === 'backup-blocks') {
      if (from === this.#second) this.#first?.hearBackups(news)
      this.#wake()
      return
    }
    if (news.kind === 'second-session') {
      if (from === this.#first) this.#onWish(from, news.wish)
      return
    }
    const second = from === this.#first ? this.#second : undefined
    if (news.kind === 'back-up') second?.hearBackups({ ...news, former: from.asFormer })
    else if (second === undefined) from.hearBackups({ kind: 'no-backups', locks: news.locks })
    else second.hearBackups(news)
  }

  #onWish(first: Session, wish: 'open' | 'close' | 'find'): void {
    if (wish === 'close') this.close()
    else if (wish === 'find') this.#options.countAddresses(first).catch(() => undefined)
    else if (this.#second === undefined) void this.#open(first)
  }

  /** Gets a backup of a lock now. Resolves with false when there is none to be had. */
  async backUp(first: Session, lock: number): Promise<boolean> {
    if (first === this.#first && this.#second === undefined) await this.#open(first)
    if (first !== this.#first || this.#second === undefined) return false
    // A conversion that has just been granted may have left a backup in the old mode.
    if (isUnderWay(this.#second.backupOf(lock))) await this.#settled(lock)
    await this.#hurry(lock)
    return first === this.#first && (await this.#settled(lock))
  }

  /** Resolves when the second node has answered all calls for the backup, with true if the lock has one then. */
  async #settled(lock: number): Promise<boolean> {
    const state = this.#second?.backupOf(lock)
    if (!isUnderWay(state)) return state === 'held'
    return await new Promise((end) => this.#waiting.add({ lock, end }))
  }

  /** Wishes that come together share one input, because the first session reads all its calls for each input. */
  async #hurry(lock: number): Promise<void> {
    this.#wished.push(lock)
    await Promise.resolve()
    const locks = this.#wished.splice(0)
    if (locks.length > 0) this.#first?.hearBackups({ kind: 'back-up-now', locks })
  }

  #wake(): void {
    for (const waiting of this.#waiting) {
      const state = this.#second?.backupOf(waiting.lock)
      if (isUnderWay(state)) return
      this.#waiting.delete(waiting)
      waiting.end(state === 'held')
    }
  }

  /** Resolves when the attempt to open the second session has ended. Never rejects. */
  async #open(first: Session): Promise<void> {
    if (this.#options.now() < this.#openAt) return
    this.#opening ??= this.#tryToOpen(first).finally(() => {
      this.#opening = undefined
    })
    await this.#opening
  }

  async #tryToOpen(first: Session): Promise<void> {
    const { countAddresses, now } = this.#options
    try {
      const second = await this.#findOther(first, await countAddresses(first))
      this.#preparing = second
      if (second !== undefined) await this.#options.prepare(second)
      // Either session may have ended meanwhile.
      if (second?.canGrant !== true || this.#first !== first || first.ended !== undefined)
        second?.close()
      else this.#begin(first, second)
    } catch {
      // The addresses are tried again, as long as there are locks without a backup.
    }
    this.#preparing = undefined
    if (this.#second !== undefined) return
    this.#openAt = now() + this.#pauseMs
    this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS_MAX)
  }

  /** Two addresses may lead to one node. */
  async #findOther(first: Session, addresses: number): Promise<Session | undefined> {
    for (let tries = 0; addresses > 1 && tries < addresses; tries += 1) {
      const session = await this.#options.open()
      if (session.opened.node !== first.opened.node && session.canGrant) return session
      session.close()
    }
    return undefined
  }

  #begin(first: Session, second: Session): void {
    this.#second = second
    this.#pauseMs = FIRST_PAUSE_MS
    second.onEnd(() => {
      if (this.#second !== second) return
      this.#second = undefined
      first.hearBackups({ kind: 'second', isOpen: false })
      this.#wake()
    })
    first.hearBackups({ kind: 'second', isOpen: true })
  }

  /** Gives the second session away, because the first one has ended or its node leaves. */
  take(first: Session): Session | undefined {
    if (this.#first !== first) return undefined
    // During a move the program must trust both sessions, so it would lose its locks at once.
    if (this.#second?.trusted() === false) this.close()
    const second = this.#second
    this.#first = undefined
    this.#second = undefined
    this.#wake()
    return second
  }

  close(): void {
    this.#second?.close()
  }
}

function isUnderWay(state: BackupState | undefined): boolean {
  return state === 'asked' || state === 'going'
}
