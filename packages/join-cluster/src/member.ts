import { checkNodeVersion } from '@holdfast/primitives/internal'
import { defaultName } from '@holdfast/store/internal/own-place'
import { type Backing, storeBacking, voterBacking } from './backing.ts'
import { checkOptions, type JoinOptions } from './options.ts'
import { beginStart, type Start, type StartOptions } from './start.ts'

/** This process in its cluster. After an eviction it joins again by itself. */
export interface Member extends AsyncDisposable {
  readonly name: string
  /**
   * True while this process may go on with the work that it has. It turns false before another member can take that
   * work, even if no message arrives. Ask it directly before each effect.
   */
  mayContinue(): boolean
  /** Stops acting, and tells the others, who then need not wait. That needs the store or a quorum, so set a time limit. */
  leave(): Promise<void>
  /** Stops at once, like a crash. Idempotent. */
  close(): Promise<void>
  /** Resolves when the member has ended for good. */
  readonly stopped: Promise<MemberEnd>
}

/** Why a member has ended. `halted`: it cannot go on, and `reason` says what to do. */
export interface MemberEnd {
  readonly why: 'left' | 'halted' | 'closed'
  readonly reason: string
}

/**
 * Joins a cluster, or founds it. Resolves when the process listens, and `onView` tells when it is a member. Rejects with
 * `TypeError` for wrong options, and with the error of a store, folder or port that cannot be used.
 */
export async function joinCluster(given: JoinOptions): Promise<Member> {
  checkNodeVersion(process.versions.node)
  checkOptions(given)
  const { store, name = defaultName(), cluster = 'holdfast' } = given
  const options = { ...given, name, cluster }
  const backing = await (store ? storeBacking(store, cluster, given) : voterBacking(name, given))
  try {
    return new RunningMember(options, backing, await beginStart(options, backing))
  } catch (error) {
    await backing.close()
    throw error
  }
}

class RunningMember implements Member {
  readonly name: string
  readonly stopped: Promise<MemberEnd>
  #start: Start
  #wish: 'left' | 'closed' | undefined

  constructor(options: StartOptions, backing: Backing, start: Start) {
    this.name = options.name
    this.#start = start
    this.stopped = this.#run(options, backing)
      .catch((error: unknown) => ({ why: 'halted', reason: String(error) }) as const)
      .then(async (end) => {
        await backing.close()
        return end
      })
  }

  /** The later starts take the cluster's timing, whatever the options say. */
  async #run({ timing: _, ...options }: StartOptions, backing: Backing): Promise<MemberEnd> {
    for (;;) {
      const { why, reason } = await this.#start.ended
      if (why !== 'evicted') return { why, reason }
      if (this.#wish === undefined) this.#start = await beginStart(options, backing)
      if (this.#wish === undefined) continue
      this.#start.end({ why: this.#wish, reason })
      await this.#start.ended
      return { why: this.#wish, reason }
    }
  }

  mayContinue(): boolean {
    return this.#wish === undefined && this.#start.mayContinue()
  }

  async leave(): Promise<void> {
    this.#wish ??= 'left'
    this.#start.leave()
    await this.stopped
  }

  async close(): Promise<void> {
    this.#wish = 'closed'
    this.#start.end({ why: 'closed', reason: 'closed by this process' })
    await this.stopped
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
