/** What the `holdfast` command does with a store. It never writes the cluster's record, so it is no member. */
import {
  type Declaration,
  declareDead,
  entriesIn,
  evictedIn,
  keepaliveMs,
  listKey,
  type ProcessId,
  type SharedRecord,
  sharedRecordRefusal,
} from '@holdfast/membership/internal'
import { type Store, StoreSetupError } from '../store.ts'
import type { PairCredentials } from './pair-credentials.ts'
import { derive, newKeyPair } from './peer-keys.ts'
import { runSteps } from './run-steps.ts'
import { digest, newStamp } from './system-host.ts'

/** The record of a cluster, with what its register has added. */
export type FullRecord = SharedRecord & { readonly keys?: unknown; readonly evicted?: unknown }

/** A process of a record, and where it would answer. */
export interface Suspect extends ProcessId {
  readonly address: string | undefined
  /** Absent if the record lists no key of the process. */
  readonly pair: PairCredentials | undefined
}

/** One command's access to one cluster. It never calls `check`, which would create a table or a Secret. */
export class StoreOperator {
  readonly store: Store
  readonly cluster: string
  readonly #keyPair = newKeyPair()
  readonly #entry = {
    node: 'holdfast-command',
    incarnation: newStamp().slice(0, 16),
    key: this.#keyPair.publicKey,
  }

  constructor(store: Store, cluster: string) {
    this.store = store
    this.cluster = cluster
  }

  /** Rejects with `StoreSetupError` when the store has no such cluster. */
  async read(signal: AbortSignal): Promise<FullRecord> {
    const stored = await this.store.read(this.cluster, signal)
    if (stored === undefined) {
      const advice = 'check the URL, or give the name with --cluster'
      throw new StoreSetupError(`it has no cluster "${this.cluster}": ${advice}`)
    }
    const record = { ...parse(stored.text), stamp: stored.stamp }
    const refusal = sharedRecordRefusal(record)
    if (refusal !== undefined) throw new StoreSetupError(refusal)
    return record as FullRecord
  }

  /** The members admit this process once they have read its key. */
  async listKey(isListed: boolean, signal: AbortSignal): Promise<void> {
    await runSteps(listKey(this.cluster, this.#entry, isListed, newStamp), this.store, signal)
  }

  /** The members, and the evicted members for which the view still waits. */
  processesOf(record: FullRecord): Readonly<Record<'members' | 'awaited', readonly Suspect[]>> {
    const { view, active } = record
    const members = view.members.map(({ node, incarnation, address }) => ({
      ...{ node, incarnation, address },
      pair: this.pairWith(entriesIn(record).find((one) => one.incarnation === incarnation)?.key),
    }))
    const awaited = (active < view.epoch ? view.ghosts : []).map(({ node, incarnation }) => {
      const place = evictedIn(record).find((one) => one.incarnation === incarnation)
      return { node, incarnation, address: place?.address, pair: this.pairWith(place?.key) }
    })
    return { members, awaited }
  }

  /** Within this time some living member writes the record, if it reaches the store. */
  silenceMs({ view }: FullRecord): number {
    return view.store === undefined ? 0 : 2.5 * keepaliveMs(view.store)
  }

  /** The store's timeline, as the nodes name it. Call this after `read`. */
  async timeline(signal: AbortSignal): Promise<string | undefined> {
    const id = (await this.store.timeline?.(signal))?.id
    return id === undefined ? undefined : digest(id)
  }

  async declareDead(declaration: Declaration, signal: AbortSignal): Promise<void> {
    if (await runSteps(declareDead(this.cluster, declaration, newStamp), this.store, signal)) return
    throw new Error(`the write to ${this.cluster}.journal has failed: try again`)
  }

  pairWith(key: string | undefined): PairCredentials | undefined {
    return key === undefined ? undefined : derive(this.#keyPair, key, 'dialer')
  }
}

/** The parser's error would quote the text, and an old record has a secret. */
function parse(text: string): object {
  try {
    return JSON.parse(text)
  } catch {
    return {}
  }
}
