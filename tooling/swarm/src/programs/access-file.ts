/** The versions of a world's access file. Each program is a user. The checks read this history, and none of the node's rules. */
import { Users } from '@holdfast/node/internal/rights'
import type { Instant, Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'

/** The lockspaces whose rights change. All others begin with a small letter. */
export const TEAM_SPACES = ['Billing', 'Payroll']
const OTHER_SPACES = [...'abcdefghijklmnopqrstuvwxyz'].map((letter) => `${letter}*`)
/** A running node has read a change within this time. */
export const RELOAD_MS: Millis = 500
/** A job has met the loss of its lock within this time: its longest hold, and the longest stall of its program. */
const NOTICED_MS: Millis = 4_000 + 6_000
const CLIENT_TOKEN = 'the client token'

/** A time in which the file denies a user one lockspace, or does not have that user at all. */
interface Denial {
  readonly user: string
  readonly space: string | undefined
  readonly from: Instant
  until: Instant
}

interface Time {
  readonly now: Instant
  after(delayMs: Millis, action: () => void): void
}

export class AccessFile {
  users: Users = new Users([], [CLIENT_TOKEN])
  onChange: (() => void) | undefined
  readonly #names: string[] = []
  readonly #denials: Denial[] = []
  readonly #time: Time

  constructor(time: Time) {
    this.#time = time
  }

  /** Agents and operators are no users, and show the client token. */
  tokenOf(program: string): string {
    return this.#names.includes(program) ? program : CLIENT_TOKEN
  }

  addUser(name: string): void {
    this.#names.push(name)
    this.#write()
  }

  /** Takes rights away and gives them back. At `until` each user has all rights again. */
  keepChanging(random: Random, until: Instant, removesUsers: boolean): void {
    this.#time.after(random.below(3_000), () => {
      const leftMs = until - this.#time.now
      if (leftMs <= 0) return
      const space = removesUsers && random.chance(1, 8) ? undefined : random.pick(TEAM_SPACES)
      const forMs = Math.min(leftMs, random.pick([300, 3_000, 8_000, 8_000]))
      this.#deny(random.pick(this.#names), space, forMs)
      this.keepChanging(random, until, removesUsers)
    })
  }

  /** True when some node may have denied the lockspace at some time since then. */
  mayHaveDenied(user: string, space: string, since: Instant): boolean {
    return this.#denialsOf(user, space).some(({ until }) => since <= until + RELOAD_MS)
  }

  /** True when all nodes have denied the lockspace for all the time since then. */
  hasDenied(user: string, space: string, since: Instant): boolean {
    return this.#denialsOf(user, space).some((one) => lasts(one) && one.from + RELOAD_MS < since)
  }

  /** True when a denial is so recent that a job that began at `since` may only now meet its effects. */
  hasJustDenied(user: string, space: string, since: Instant): boolean {
    return this.mayHaveDenied(user, space, Math.min(since, this.#time.now - NOTICED_MS))
  }

  /** The same for the removal of the whole user. */
  wasJustRemoved(user: string, since: Instant): boolean {
    return this.hasJustDenied(user, '', since)
  }

  #denialsOf(user: string, space: string | undefined): readonly Denial[] {
    return this.#denials.filter((one) => one.user === user && (one.space ?? space) === space)
  }

  #deny(user: string, space: string | undefined, forMs: Millis): void {
    const denial = { user, space, from: this.#time.now, until: Number.POSITIVE_INFINITY }
    this.#denials.push(denial)
    this.#write()
    this.#time.after(forMs, () => {
      denial.until = this.#time.now
      this.#write()
    })
  }

  #write(): void {
    const allows = (user: string, space?: string): boolean =>
      !this.#denialsOf(user, space).some(lasts)
    const entries = this.#names
      .filter((name) => allows(name))
      .map((name) => {
        const lock = [...OTHER_SPACES, ...TEAM_SPACES.filter((space) => allows(name, space))]
        return { name, tokens: [name], lock }
      })
    this.users = new Users(entries, [CLIENT_TOKEN])
    this.onChange?.()
  }
}

function lasts({ until }: Denial): boolean {
  return until === Number.POSITIVE_INFINITY
}
