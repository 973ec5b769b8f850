/**
 * One run of one conformance test (trial): its clients under test (puppets), its competing clients (rivals),
 * and the steps that all trials share.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { LockReport } from '@holdfast/client'
import type { SocketAgent } from './agents.ts'
import type { ObservedLock } from './observed-lock.ts'
import { Puppet, type PuppetOptions } from './puppet.ts'
import { Rival } from './rival.ts'
import type { Stage } from './stage.ts'

const POLL_INTERVAL_MS = 20
/** The timeout counts polls, not elapsed time, so a stall of the host does not use it up. */
const POLLS_MAX = 1_500

export interface Trial {
  readonly name: string
  /** What must hold, in at most 52 characters. */
  readonly about: string
  /**
   * `script` trials need no node, `cluster` trials share the nodes, and `nodes` trials need them exclusively.
   */
  readonly lane: 'script' | 'cluster' | 'nodes'
  /**
   * Rejects with `Breach` for a safety violation, and with another error for other failures. May resolve with
   * a remark.
   */
  play(play: TrialRun): Promise<string | undefined> | Promise<void>
}

export interface TrialContext {
  readonly stage: Stage
  readonly command: readonly string[]
  readonly signal: AbortSignal
  /** The agent shared by all trials that neither kill nor pause it. */
  sharedAgent(): Promise<SocketAgent>
}

export class TrialRun {
  readonly stage: Stage
  /** The lock name, unique to this run. */
  readonly name: string = `trial-${randomBytes(4).toString('hex')}`
  readonly puppets: Puppet[] = []
  readonly #setting: TrialContext
  readonly #rivals: Rival[] = []
  readonly #cleanups: (() => unknown)[] = []

  constructor(setting: TrialContext) {
    this.#setting = setting
    this.stage = setting.stage
  }

  /** Starts a puppet, by default for the shared agent. */
  async puppet(agent?: Omit<PuppetOptions, 'command'>): Promise<Puppet> {
    const { command, sharedAgent } = this.#setting
    const puppet = new Puppet({ ...(agent ?? (await sharedAgent())), command })
    this.puppets.push(puppet)
    this.atEnd(() => puppet.dispose())
    return puppet
  }

  /** Starts a rival. Once that is granted the lock, the puppet must no longer consider `against` valid. */
  rival(against?: ObservedLock, avoid?: string): Rival {
    const onGrant = (at: number): void => against?.forbidAfter(at, "the rival's grant")
    const rival = new Rival(this.stage, this.name, avoid, onGrant)
    this.#rivals.push(rival)
    this.atEnd(() => rival.dispose())
    return rival
  }

  /** Resolves with the holder's report once the lock has `count` holders and waiters. */
  async queued(count: number): Promise<LockReport> {
    const locks = await this.await(`call ${count} for the lock`, this.stage.locks(this.name, count))
    const holder = locks.find(({ queue }) => queue === 'granted')
    if (holder === undefined) throw new Error('nobody holds the lock')
    return holder
  }

  /** Resolves once the puppet reports its lock valid at a time more than `forMs` from now. */
  async keeps(holding: ObservedLock, when: string, forMs = 0): Promise<void> {
    const from = Date.now() + forMs
    await this.until(`the answer "trusted" ${when}`, () => {
      if (holding.end !== undefined) throw new Error(`the puppet ${holding.end} ${when}`)
      return holding.trustedAt > from
    })
  }

  /** Resolves once the puppet has acquired the lock and reports it valid. */
  async locks(puppet: Puppet, name: string = this.name): Promise<ObservedLock> {
    const holding = puppet.lock(name)
    await this.keeps(holding, 'after the command "lock"')
    return holding
  }

  async unlocks(puppet: Puppet, holding: ObservedLock): Promise<void> {
    puppet.order(`unlock ${holding.name}`)
    await this.until('the answer "unlocked"', () => {
      if (holding.isUnlocked || holding.end === undefined) return holding.isUnlocked
      throw new Error(`the puppet ${holding.end} after the command "unlock"`)
    })
  }

  /** Waits for the puppet to report the loss; its exit counts as a report. Resolves with a remark. */
  async loses(holding: ObservedLock): Promise<string> {
    await this.until('the answer "lost"', () => holding.end !== undefined)
    return holding.margin
  }

  async grants(rival: Rival): Promise<void> {
    await this.until("the rival's grant", () => rival.grantedAt !== undefined)
  }

  /** Polls the condition, and checks the puppets for violations meanwhile. */
  async until(what: string, isMet: () => boolean): Promise<void> {
    for (let polls = 0; polls < POLLS_MAX; polls += 1) {
      this.#setting.signal.throwIfAborted()
      this.judge()
      const failure = this.#rivals.find((rival) => rival.failure !== undefined)?.failure
      if (isMet()) return
      if (failure !== undefined) throw new Error(`the kit's own rival failed: ${failure}`)
      await delay(POLL_INTERVAL_MS)
    }
    throw new Error(`${what} did not come within ${(POLLS_MAX * POLL_INTERVAL_MS) / 1_000} s`)
  }

  async await<Value>(what: string, promise: Promise<Value>): Promise<Value> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    promise.then(settle, settle)
    await this.until(what, () => isSettled)
    return await promise
  }

  pause(ms: number): Promise<void> {
    const end = performance.now() + ms
    return this.until('the end of a pause', () => performance.now() >= end)
  }

  /** Throws if a puppet considered a lock valid for too long, or sent a malformed reply. */
  judge(): void {
    for (const { startError, wrongAnswer, holdings } of this.puppets) {
      if (startError !== undefined) throw startError
      if (wrongAnswer !== undefined) throw new WrongAnswer(wrongAnswer)
      for (const holding of holdings) holding.judge()
    }
  }

  atEnd(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup)
  }

  async end(): Promise<void> {
    for (const cleanup of this.#cleanups.toReversed()) await cleanup()
  }
}

/** Skips a trial that asks more of a puppet than it has offered. */
export class NotOffered extends Error {
  override readonly name = 'NotOffered'
}

export class WrongAnswer extends Error {
  override readonly name = 'WrongAnswer'

  constructor(line: string) {
    const forms = '"granted NAME TOKEN", and then "trusted NAME TIME" in ms since 1970'
    super(`the puppet wrote ${JSON.stringify(line)}; the kit expects ${forms}`)
  }
}
