/** One play of one trial: its puppets and rivals, and the steps that all trials share. */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { LockReport } from '@holdfast/client'
import type { SocketAgent } from './agents.ts'
import type { Holding } from './holding.ts'
import { Puppet, type PuppetOptions } from './puppet.ts'
import { Rival } from './rival.ts'
import type { Stage } from './stage.ts'

const LOOK_EVERY_MS = 20
/** The kit counts its looks and not the time, so a machine that stands still uses up no patience. */
const LOOKS_MAX = 1_500

export interface Trial {
  readonly name: string
  /** What must hold, in at most 52 characters. */
  readonly about: string
  /** `script` trials need no node, `cluster` trials share the nodes, and `nodes` trials need them for themselves. */
  readonly lane: 'script' | 'cluster' | 'nodes'
  /** Rejects with `Breach` for a fault of safety, and with any error for other faults. May resolve with a remark. */
  play(play: Play): Promise<string | undefined> | Promise<void>
}

export interface Setting {
  readonly stage: Stage
  readonly command: readonly string[]
  readonly signal: AbortSignal
  /** The agent of all trials that do it no harm. */
  sharedAgent(): Promise<SocketAgent>
}

export class Play {
  readonly stage: Stage
  /** The name of the lock. No other play has it. */
  readonly name: string = `trial-${randomBytes(4).toString('hex')}`
  readonly puppets: Puppet[] = []
  readonly #setting: Setting
  readonly #rivals: Rival[] = []
  readonly #endings: (() => unknown)[] = []

  constructor(setting: Setting) {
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

  /** Starts a rival. From its grant on, the puppet must not trust `against`. */
  rival(against?: Holding, avoid?: string): Rival {
    const onGrant = (at: number): void => against?.forbidAfter(at, "the rival's grant")
    const rival = new Rival(this.stage, this.name, avoid, onGrant)
    this.#rivals.push(rival)
    this.atEnd(() => rival.dispose())
    return rival
  }

  /** Resolves when the lock has so many holders and waiters, with the holder's report. */
  async queued(count: number): Promise<LockReport> {
    const locks = await this.await(`call ${count} for the lock`, this.stage.locks(this.name, count))
    const holder = locks.find(({ queue }) => queue === 'granted')
    if (holder === undefined) throw new Error('nobody holds the lock')
    return holder
  }

  /** Resolves when the puppet has trusted its lock `forMs` from now, or later. */
  async keeps(holding: Holding, when: string, forMs = 0): Promise<void> {
    const from = Date.now() + forMs
    await this.until(`the answer "trusted" ${when}`, () => {
      if (holding.end !== undefined) throw new Error(`the puppet ${holding.end} ${when}`)
      return holding.trustedAt > from
    })
  }

  /** Resolves when the puppet has got the lock, and trusts it. */
  async locks(puppet: Puppet, name: string = this.name): Promise<Holding> {
    const holding = puppet.lock(name)
    await this.keeps(holding, 'after the order "lock"')
    return holding
  }

  async unlocks(puppet: Puppet, holding: Holding): Promise<void> {
    puppet.order(`unlock ${holding.name}`)
    await this.until('the answer "unlocked"', () => {
      if (holding.isUnlocked || holding.end === undefined) return holding.isUnlocked
      throw new Error(`the puppet ${holding.end} after the order "unlock"`)
    })
  }

  /** The death of the puppet counts as its report. Resolves with a remark. */
  async loses(holding: Holding): Promise<string> {
    await this.until('the answer "lost"', () => holding.end !== undefined)
    return holding.margin
  }

  async grants(rival: Rival): Promise<void> {
    await this.until("the rival's grant", () => rival.grantedAt !== undefined)
  }

  /** Waits for the condition, and judges the puppets meanwhile. */
  async until(what: string, isMet: () => boolean): Promise<void> {
    for (let looks = 0; looks < LOOKS_MAX; looks += 1) {
      this.#setting.signal.throwIfAborted()
      this.judge()
      const failure = this.#rivals.find((rival) => rival.failure !== undefined)?.failure
      if (isMet()) return
      if (failure !== undefined) throw new Error(`the kit's own rival failed: ${failure}`)
      await delay(LOOK_EVERY_MS)
    }
    throw new Error(`${what} did not come within ${(LOOKS_MAX * LOOK_EVERY_MS) / 1_000} s`)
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

  /** Throws when a puppet has trusted a lock for too long, or has broken the form of its answers. */
  judge(): void {
    for (const { startError, wrongAnswer, holdings } of this.puppets) {
      if (startError !== undefined) throw startError
      if (wrongAnswer !== undefined) throw new WrongAnswer(wrongAnswer)
      for (const holding of holdings) holding.judge()
    }
  }

  atEnd(task: () => unknown): void {
    this.#endings.push(task)
  }

  async end(): Promise<void> {
    for (const task of this.#endings.toReversed()) await task()
  }
}

export class WrongAnswer extends Error {
  override readonly name = 'WrongAnswer'

  constructor(line: string) {
    const forms = '"granted NAME TOKEN", and then "trusted NAME TIME" in ms since 1970'
    super(`the puppet wrote ${JSON.stringify(line)}; the kit expects ${forms}`)
  }
}
