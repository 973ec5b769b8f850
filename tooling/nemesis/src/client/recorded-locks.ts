import { setTimeout as delay } from 'node:timers/promises'
import type { Lock, Lockspace } from '@holdfast/client'
import { now } from '../history/event.ts'
import type { HistoryWriter } from '../history/history-writer.ts'
import { HeldLockRecorder } from './held-lock-recorder.ts'

type Work = (lock: Lock) => unknown

/** Takes exclusive locks for a replica, and records each use in the history. */
export class RecordedLocks {
  readonly #lockspace: Lockspace
  readonly #client: string
  readonly #writeEvent: HistoryWriter
  readonly #recorder: HeldLockRecorder
  readonly #grantedAt = new Map<string, number>()
  #calls = 0

  constructor(lockspace: Lockspace, client: string, writeEvent: HistoryWriter) {
    this.#lockspace = lockspace
    this.#client = client
    this.#writeEvent = writeEvent
    this.#recorder = new HeldLockRecorder({ client, writeEvent }, false)
  }

  /** Never rejects: a failure goes into the history. `servedSince` knows the grant by `label`. */
  async use(name: string, work: Work, label: string = name): Promise<void> {
    this.#calls += 1
    const [client, call] = [this.#client, this.#calls]
    this.#writeEvent({ kind: 'asked', at: now(), client, call, name, mode: 'EX' })
    const hold = async (lock: Lock): Promise<void> => {
      this.#writeEvent({ kind: 'granted', at: now(), client, call, token: String(lock.token) })
      this.#grantedAt.set(label, now())
      const end = this.#recorder.begin({ lock, call })
      if (this.#recorder.confirm({ lock, call })) await work(lock)
      this.#recorder.confirm({ lock, call })
      end()
    }
    const outcome = await this.#lockspace.request(name, hold).then(
      () => ({}),
      (error) => ({ failure: String(error) }),
    )
    this.#writeEvent({ kind: 'ended', at: now(), client, call, ...outcome })
  }

  async useForEver(name: string, work: Work): Promise<never> {
    for (;;) {
      await this.use(name, work)
      await delay(50)
    }
  }

  /** The oldest of the labels' latest grant times: each has been granted since then. */
  servedSince(labels: readonly string[]): number {
    return Math.min(...labels.map((label) => this.#grantedAt.get(label) ?? 0))
  }
}
