import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster, Lock } from '@holdfast/client'
import type { Random } from '@holdfast/primitives'
import { now } from '../history/event.ts'
import type { Pen } from '../history/pen.ts'
import type { AskStore } from '../store/store-client.ts'
import type { Beliefs } from './beliefs.ts'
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
  readonly store: AskStore
  readonly beliefs: Beliefs
  readonly pen: Pen
  readonly random: Random
}

/** Acquires a lock, increments a counter in the store, unlocks, and pauses. */
export async function use(given: Use): Promise<void> {
  const { client, call, name, task, cluster, home, pen, random } = given
  const mode = task === 'short' && random.chance(1, 4) ? 'PR' : 'EX'
  pen({ kind: 'asked', at: now(), client, call, name, mode })
  let failure: string | undefined
  try {
    const lock = await cluster.lockspace('nemesis').acquire(name, { mode })
    const token = lock.token === undefined ? {} : { token: String(lock.token) }
    const isAtHome = home !== undefined && cluster.node === home
    const isOnBranch = !lock.handle.session.startsWith(`${cluster.node}/`)
    pen({ kind: 'granted', at: now(), client, call, ...token, isAtHome, isOnBranch })
    await workUnder(lock, given)
    await lock.unlock()
  } catch (error) {
    failure = codeOf(error)
  }
  pen({ kind: 'ended', at: now(), client, call, ...(failure === undefined ? {} : { failure }) })
  await delay(between(restsMs[task], random))
}

async function workUnder(lock: Lock, given: Use): Promise<void> {
  const { client, call, name, beliefs, store } = given
  const belief = { lock, call }
  const end = beliefs.begin(belief)
  try {
    if (!beliefs.confirm(belief)) return
    const token = lock.token === undefined ? undefined : String(lock.token)
    if (token === undefined) return await work(given)
    const read = await store({ kind: 'read', client, name, token })
    await work(given)
    if (!beliefs.confirm(belief) || !read.isAccepted) return
    const { value: base } = read
    await store({ kind: 'write', client, name, token, base, value: base + 1 })
    beliefs.confirm(belief)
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
