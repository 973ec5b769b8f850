/** A minimal client of the agent, which follows the rules of `agent-protocol.md` and no others. */
import type { AgentLine } from '@holdfast/agent/internal'
import { LockLostError } from '@holdfast/client'
import type { Instant } from '@holdfast/primitives'
import type { LockEnd, LockMode } from '@holdfast/session/internal'
import type { Held } from './program-checker.ts'
import { clearTimeout, performance, setTimeout } from './virtual-system.ts'

const PING_MS = 250
/** How long a client with `mayBlockMs` waits for a pong after its deadline. */
const DOUBT_MS = 2_000
const EXPIRED: LockEnd = { reason: 'stalled', detail: 'the deadline has passed' }
export const THIN_SPACE = 'agents'

type Completion = Extract<AgentLine, { readonly kind: 'completion' }>

export interface ThinLock extends Held {
  readonly number: number
  /** Called when the deadline passes, and when a later pong proves that the lock was kept. */
  onDoubt?: (isInDoubt: boolean) => void
}

/** The call for a lock or a recipe. */
export interface ThinRequest extends Readonly<Record<string, unknown>> {
  readonly name: string
  /** A recipe has none, and counts as exclusive whatever mode its locks have. */
  readonly mode?: LockMode
}

/** The program's end of its connection. */
export interface Pipe {
  write(line: object): void
  close(): void
}

export class ThinClient {
  /** Resolves with the answer to hello, or with the end of the connection. */
  readonly opened: PromiseWithResolvers<void> = Promise.withResolvers()
  deadline: Instant = Number.NEGATIVE_INFINITY
  end: LockEnd | undefined
  readonly #pipe: Pipe
  /** The line that a client like Python's sends after hello. Such a client does not give up at its deadline. */
  readonly #watchLine: object | undefined
  readonly #calls = new Map<number, (completion: Completion | undefined) => void>()
  /** Each held lock, with the function that marks it as lost. */
  readonly #locks = new Map<number, { lock: ThinLock; lose(end: LockEnd): void }>()
  #doubtSince: Instant | undefined
  #numbers = 0
  #alarm: ReturnType<typeof setTimeout> | undefined

  constructor(pipe: Pipe, hello: object, watchLine?: object) {
    this.#watchLine = watchLine
    this.#pipe = pipe
    pipe.write({ kind: 'hello', version: 1, ...hello })
  }

  get holds(): boolean {
    return this.#locks.size > 0
  }

  /**
   * `onHeld` runs synchronously when the grant is read. Resolves with `undefined` when the lock was not
   * granted, or came too late.
   */
  lock(request: ThinRequest, onHeld: (lock: ThinLock) => void): Promise<ThinLock | undefined> {
    const line = { ...request, lock: ++this.#numbers, space: THIN_SPACE }
    return new Promise((resolve) =>
      this.#call(line, (completion) => {
        const lock = completion?.outcome === 'granted' ? this.#hold(request, completion) : undefined
        if (lock?.held === true) onHeld(lock)
        else if (lock !== undefined) this.close(EXPIRED)
        resolve(lock?.held === true ? lock : undefined)
      }),
    )
  }

  unlock({ number }: ThinLock, more?: object): Promise<unknown> {
    this.#locks.delete(number)
    return new Promise((resolve) => this.#call({ kind: 'unlock', lock: number, ...more }, resolve))
  }

  close(end: LockEnd): void {
    if (this.end !== undefined) return
    this.end = end
    for (const { lose } of [...this.#locks.values()]) lose(end)
    for (const settle of this.#calls.values()) settle(undefined)
    this.opened.resolve()
    this.#pipe.close()
  }

  onLine(line: AgentLine): void {
    if (this.end !== undefined) return
    if (line.kind === 'hello') this.#onHello()
    else if (line.kind === 'pong') this.deadline = line.sent + line.trustMs
    else if (line.kind === 'recall') this.#pipe.write({ kind: 'heard', recall: line.recall })
    else if (line.kind === 'lost') this.#locks.get(line.lock)?.lose(line as LockEnd)
    else if (line.kind === 'closed') this.close(line as LockEnd)
    else if (line.kind === 'completion') {
      this.#calls.get(line.call)?.(line)
      this.#calls.delete(line.call)
    }
    this.#watch()
  }

  #onHello(): void {
    const ping = (): void => {
      if (this.end !== undefined) return
      this.#pipe.write({ kind: 'ping', sent: Math.floor(performance.now()) })
      setTimeout(ping, PING_MS).unref()
    }
    if (this.#watchLine !== undefined) this.#pipe.write(this.#watchLine)
    ping()
    this.opened.resolve()
  }

  #call(line: object, settle: (completion: Completion | undefined) => void): void {
    const call = ++this.#numbers
    this.#calls.set(call, settle)
    if (this.end === undefined) this.#pipe.write({ ...line, call })
    else settle(undefined)
  }

  #hold(
    { name, mode = 'EX' }: ThinRequest,
    { lock: number = 0, token: text }: Completion,
  ): ThinLock {
    const [loss, token] = [new AbortController(), text === undefined ? undefined : BigInt(text)]
    const subject = { resource: { space: THIN_SPACE, name }, mode }
    const lose = (end: LockEnd): void => {
      this.#locks.delete(number)
      loss.abort(new LockLostError(subject, token, end))
    }
    const isHeld = (): boolean => this.#locks.has(number) && performance.now() < this.deadline
    const lock = {
      number,
      mode,
      token,
      signal: loss.signal,
      get held() {
        return isHeld()
      },
    }
    this.#locks.set(number, { lock, lose })
    return lock
  }

  readonly #watch = (): void => {
    if (this.#alarm !== undefined) clearTimeout(this.#alarm)
    const now = performance.now()
    this.#setDoubt(this.#watchLine !== undefined && this.holds && now >= this.deadline, now)
    if (!this.holds) return
    const endsAt = this.#doubtSince === undefined ? this.deadline : this.#doubtSince + DOUBT_MS
    if (now >= endsAt) this.close(EXPIRED)
    else this.#alarm = setTimeout(this.#watch, endsAt - now).unref()
  }

  #setDoubt(isInDoubt: boolean, now: Instant): void {
    if (isInDoubt === (this.#doubtSince !== undefined)) return
    this.#doubtSince = isInDoubt ? now : undefined
    for (const { lock } of this.#locks.values()) lock.onDoubt?.(isInDoubt)
  }
}
