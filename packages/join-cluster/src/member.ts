/** `joinCluster`: cluster membership and a lease for this process, without the lock manager. */
import { checkNodeVersion } from '@holdfast/primitives/internal'
import { defaultName } from '@holdfast/store/internal/own-place'
import { resolveTransport } from '@holdfast/transport/internal/sockets'
import { queueMicrotask } from '@holdfast/transport/timers'
import { type Backend, storeBackend, voterBackend } from './backend.ts'
import { type IncarnationOptions, type MemberIncarnation, startIncarnation } from './incarnation.ts'
import {
  checkOptions,
  encodeData,
  handoverMsOf,
  type JoinOptions,
  type LeaveOptions,
} from './options.ts'

/** This process in its cluster. After an eviction it joins again by itself. */
export interface Member extends AsyncDisposable {
  readonly name: string
  /**
   * True while this process's lease is valid, so that it may continue its current work. It turns false before
   * another member can take over that work, even if no message arrives. Call it immediately before each side
   * effect.
   */
  mayContinue(): boolean
  /**
   * Replaces this member's `data`. A later view has it, or else newer data. Throws `RangeError` beyond 512 bytes
   * as JSON, and `TypeError` for what JSON cannot hold.
   */
  setData(data: unknown): void
  /**
   * Leaves gracefully. It calls `onView` with a view without members, and waits for the promises of `onView`, at most
   * for `withinMs`. Meanwhile `mayContinue` can stay true, and no newer view becomes active. Then it stops acting and
   * notifies the others, who need not wait for its lease. That needs the store or a quorum, so apply a timeout.
   */
  leave(options?: LeaveOptions): Promise<void>
  /** Stops at once, like a crash. Idempotent. */
  close(): Promise<void>
  /** Resolves when the member has stopped permanently. */
  readonly stopped: Promise<MemberEnd>
}

/** Why a member stopped. `halted`: it cannot continue, and `reason` says what to do. */
export interface MemberEnd {
  readonly why: 'left' | 'halted' | 'closed'
  readonly reason: string
}

/**
 * Joins or bootstraps a cluster. Resolves once the process is listening; `onView` reports when it becomes a
 * member. Rejects with `TypeError` for invalid options, and with the error of an unusable store, directory or
 * port.
 */
export async function joinCluster(given: JoinOptions): Promise<Member> {
  checkNodeVersion(process.versions)
  const checked = checkOptions(given)
  const { store, name = defaultName(), cluster = 'holdfast', data, transport } = checked
  const options = {
    ...{ ...checked, name, cluster },
    ...(transport && { transport: resolveTransport(transport) }),
    data: data === undefined ? undefined : encodeData(data),
  }
  const backend = await (store
    ? storeBackend(store, cluster, checked)
    : voterBackend(name, checked))
  try {
    return new RunningMember(options, backend, await startIncarnation(options, backend))
  } catch (error) {
    await backend.close()
    throw error
  }
}

class RunningMember implements Member {
  readonly name: string
  readonly stopped: Promise<MemberEnd>
  #incarnation: MemberIncarnation
  #data: string | undefined
  #stopRequest: 'left' | 'closed' | undefined

  constructor(options: IncarnationOptions, backend: Backend, start: MemberIncarnation) {
    this.name = options.name
    this.#incarnation = start
    this.#data = options.data
    this.stopped = this.#run(options, backend)
      .catch((error: unknown) => ({ why: 'halted', reason: String(error) }) as const)
      .then(async (end) => {
        await backend.close()
        return end
      })
  }

  /** Later incarnations adopt the cluster's timing, regardless of the options. */
  async #run({ timing, ...rest }: IncarnationOptions, backend: Backend): Promise<MemberEnd> {
    const options = { ...rest, hadTiming: timing !== undefined }
    for (;;) {
      const { why, reason } = await this.#incarnation.ended
      if (why !== 'evicted') return { why, reason }
      if (this.#stopRequest === undefined)
        this.#incarnation = await startIncarnation(options, backend)
      if (this.#data !== undefined) this.#incarnation.publish(this.#data)
      if (this.#stopRequest === undefined) continue
      this.#incarnation.end({ why: this.#stopRequest, reason })
      await this.#incarnation.ended
      return { why: this.#stopRequest, reason }
    }
  }

  mayContinue(): boolean {
    const mayWork = this.#stopRequest === undefined || this.#incarnation.isHandingOver
    return mayWork && this.#incarnation.mayContinue()
  }

  setData(data: unknown): void {
    this.#data = encodeData(data)
    this.#incarnation.publish(this.#data)
  }

  async leave(options: LeaveOptions = {}): Promise<void> {
    const withinMs = handoverMsOf(options)
    if (this.#stopRequest === undefined)
      queueMicrotask(() => void this.#incarnation.leave(withinMs))
    this.#stopRequest ??= 'left'
    await this.stopped
  }

  async close(): Promise<void> {
    this.#stopRequest = 'closed'
    this.#incarnation.end({ why: 'closed', reason: 'closed by this process' })
    await this.stopped
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
