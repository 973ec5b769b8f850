/** The second session of a virtual client, for backups of its locks. In the client library: `SecondSession`. */
import type { SessionOutput } from '@holdfast/session'
import type { VirtualSession } from './session.ts'

type BackupNews = Extract<
  SessionOutput,
  { readonly kind: 'second-session' | 'back-up' | 'drop-backups' | 'no-backups' | 'backup-blocks' }
>

export function isOfBackups(output: SessionOutput): output is BackupNews {
  return ['second-session', 'back-up', 'drop-backups', 'no-backups', 'backup-blocks'].includes(
    output.kind,
  )
}

export class Second {
  #session: VirtualSession | undefined
  #first: VirtualSession | undefined
  #isReady = false
  readonly #create: () => VirtualSession | undefined

  constructor(create: () => VirtualSession | undefined) {
    this.#create = create
  }

  get session(): VirtualSession | undefined {
    return this.#session
  }

  is(session: VirtualSession): boolean {
    return this.#session === session
  }

  /** Passes the news of one session on to the other one. */
  hearOfBackups(from: VirtualSession, news: BackupNews): void {
    if (news.kind === 'no-backups' || news.kind === 'backup-blocks') {
      if (from === this.#session) this.#first?.put(news)
      return
    }
    const second = from === this.#first && this.#isReady ? this.#session : undefined
    if (news.kind === 'second-session') this.#onWish(from, news.wish)
    else if (news.kind === 'back-up') second?.backUp(from, news.locks)
    else if (second === undefined) from.put({ kind: 'no-backups', locks: news.locks })
    else second.put(news)
  }

  #onWish(first: VirtualSession, wish: 'open' | 'close' | 'find'): void {
    if (wish === 'close') this.end(0)
    if (wish !== 'open' || this.#session !== undefined) return
    this.#first = first
    this.#session = this.#create()
  }

  /** Hears the other outputs of the second session. */
  hear(output: SessionOutput): void {
    if (output.kind === 'authority') {
      this.#isReady = true
      this.#first?.put({ kind: 'second', isOpen: true })
    } else if (output.kind === 'leaving' || output.kind === 'adrift' || output.kind === 'ended') {
      this.end(0)
    }
  }

  /** Gives the second session away, because the first one has ended or its node leaves. */
  take(first: VirtualSession): VirtualSession | undefined {
    if (first !== this.#first || !this.#isReady) return undefined
    if (this.#session?.isTrusted === false) this.end(0)
    const second = this.#session
    this.#forget()
    return second
  }

  end(tellAfterMs: number | undefined): void {
    const session = this.#session
    const first = this.#first
    this.#forget()
    session?.cut(tellAfterMs)
    first?.put({ kind: 'second', isOpen: false })
  }

  #forget(): void {
    this.#session = undefined
    this.#first = undefined
    this.#isReady = false
  }
}
