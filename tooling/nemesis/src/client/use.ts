import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster, Lock } from '@holdfast/client'
import type { Random } from '@holdfast/primitives/internal'
import { now } from '../history/event.ts'
import type { HistoryWriter } from '../history/history-writer.ts'
import { LOCKSPACE } from '../processes/access-file.ts'
import type { StoreClient } from '../store/store-client.ts'
import type { HeldLockRecorder } from './held-lock-recorder.ts'
import { restsMs, type Task, usesMs } from './workload.ts'

export interface Use {
  readonly client: string
  readonly call: number
  readonly name: string
  readonly task: Task
  readonly cluster: Cluster
  /** The node on the client's own machine, if there is one. */
  readonly home: string | undefined
  /** Aborts when the client is told to stop. A long hold then proceeds to its write immediately. */
  readonly over: AbortSignal
  readonly store: StoreClient
  readonly recorder: HeldLockRecorder
  readonly writeEvent: HistoryWriter
  readonly random: Random
}

/** Acquires a lock, increments a counter in the store, unlocks, and pauses. */
export async function use(given: Use): Promise<void> {
  const { client, call, name, task, cluster, home, writeEvent, random } = given
  const mode = task === 'short' && random.chance(1, 4) ? 'PR' : 'EX'
  writeEvent({ kind: 'asked', at: now(), client, call, name, mode })
  let failure: string | undefined
  try {
    const lock = await cluster.lockspace(LOCKSPACE).acquire(name, { mode })
    const token = lock.token === undefined ? {} : { token: String(lock.token) }
    const isAtHome = home !== undefined && cluster.node === home
    const isOnLink = !lock.handle.session.startsWith(`${cluster.node}/`)
    writeEvent({ kind: 'granted', at: now(), client, call, ...token, isAtHome, isOnLink })
    await workUnder(lock, given)
    await lock.unlock()
  } catch (error) {
    failure = codeOf(error)
  }
  writeEvent({
    kind: 'ended',
    at: now(),
    client,
    call,
    ...(failure === undefined ? {} : { failure }),
  })
  await delay(between(restsMs[task], random))
}

async function workUnder(lock: Lock, given: Use): Promise<void> {
  const { client, call, name, recorder, store } = given
  const tracked = { lock, call }
  const end = recorder.begin(tracked)
  try {
    if (!recorder.confirm(tracked)) return
    const token = lock.token === undefined ? undefined : String(lock.token)
    if (token === undefined) return await work(given)
    const read = await store({ kind: 'read', client, name, token })
    await work(given)
    if (!recorder.confirm(tracked) || !read.isAccepted) return
    const { value: base } = read
    await store({ kind: 'write', client, name, token, base, value: base + 1 })
    recorder.confirm(tracked)
  } finally {
    end()
  }
}

function work({ task, random, over }: Use): Promise<void> {
  return delay(between(usesMs[task], random), undefined, { signal: over }).catch(() => undefined)
}

const between = ([from, more]: readonly [number, number], random: Random): number =>
  from + random.below(more)

function codeOf(error: unknown): string {
  if (error instanceof Error && 'code' in error) return String(error.code)
  return String(error)
}
