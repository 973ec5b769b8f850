/** Process 1 of a container. It keeps a lock of its own, runs for leader, and takes short locks and advisory locks. */
import assert from 'node:assert'
import { once } from 'node:events'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { handOver, OrphanNotFoundError, redeem } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { embed } from '@holdfast/node'
import pg from 'pg'
import { RecordedLocks } from '../client/recorded-locks.ts'
import { now } from '../history/event.ts'
import { openHistoryWriter } from '../history/history-writer.ts'
import { type StoreSettings, storeOptions } from './store.ts'
import { INTERVAL_MS, nameAt, PROBES } from './workload.ts'

export interface ReplicaSettings {
  /** Names this start in the history. The node has its default name. */
  readonly name: string
  /** When the trial began to start it, and those that start with it. */
  readonly startedAt: number
  readonly folder: string
  readonly store: StoreSettings
  readonly advisoryUrl: string
  /** The SIGTERM handler calls `process.exit()`, in place of `closeOn`. */
  readonly exits: boolean
}

export type Command =
  /** Answers with a time since which each short lock has been granted here. */
  | { readonly kind: 'served-since' }
  /** Answers with the time of waking. */
  | { readonly kind: 'block'; readonly ms: number }
  /** Answers with 1 if the job ran, or else 0. */
  | { readonly kind: 'run-once'; readonly job: string }
  /** Each answers with 1 if it got the ticket's lock, or else 0. */
  | { readonly kind: 'hand-over' | 'rival' | 'redeem' }
  | { readonly kind: 'pid-namespace' | 'loaded-at' }

const HOLD_MS = 5
/** Longer than any trial. */
const DAY_MS = 86_400_000

assert.equal(process.pid, 1)
const settings: ReplicaSettings = JSON.parse(String(process.env['NEMESIS_CLIENT']))
const { name: client, folder, exits } = settings
const writeEvent = openHistoryWriter(join(folder, `${client}.jsonl`))
const inFlight = new Set<Promise<void>>()
let isDraining = false

/** All replicas call at the same instants, so they contend for each name. */
async function repeat(turn: () => Promise<void>): Promise<never> {
  for (;;) {
    await delay(INTERVAL_MS - (now() % INTERVAL_MS))
    if (isDraining) continue
    const running = turn()
    inFlight.add(running)
    await running
    inFlight.delete(running)
  }
}

/** Finishes the short locks first: a name that a blocked program holds is not free. */
async function block(ms: number): Promise<number> {
  isDraining = true
  await Promise.all(inFlight)
  await delay(HOLD_MS)
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
  isDraining = false
  return now()
}

if (exits) process.on('SIGTERM', () => process.exit())
const database = new pg.Client(settings.advisoryUrl)
await database.connect()
void repeat(async () => {
  await database.query('SELECT pg_advisory_lock(1)')
  writeEvent({ kind: 'advisory-granted', at: now(), client })
  await delay(HOLD_MS)
  await database.query('SELECT pg_advisory_unlock(1)')
})

const loadedAt = now()
let isNodeLoaded = false
const cluster = await embed({
  ...storeOptions(settings.store),
  closeOn: exits ? [] : ['SIGTERM'],
  onEvent(event) {
    // The node's thread takes about as long to load its code as the process.
    if (!isNodeLoaded) writeEvent({ kind: 'loaded', at: now(), since: settings.startedAt, client })
    isNodeLoaded = true
    console.log('%d %j', now(), event)
  },
})
const lockspace = cluster.lockspace('nemesis')
const locks = new RecordedLocks(lockspace, client, writeEvent)
for (const name of [client, 'leader'])
  void locks.useForEver(name, ({ signal }) => once(signal, 'abort'))
for (const probe of PROBES)
  void repeat(() => locks.use(nameAt(probe, now()), () => delay(HOLD_MS), probe))

async function takeTicketLock(how: 'hand-over' | 'rival' | 'redeem'): Promise<boolean> {
  const file = join(folder, 'ticket')
  try {
    await using lock = await (how === 'redeem'
      ? redeem(lockspace, readFileSync(file, 'utf8'))
      : lockspace.tryAcquire('handed-over'))
    if (lock && how === 'hand-over') writeFileSync(file, await handOver(lock, { withinMs: DAY_MS }))
    return lock !== undefined
  } catch (error) {
    if (!OrphanNotFoundError.is(error)) throw error
    return false
  }
}

async function answer(command: Command): Promise<number> {
  if (command.kind === 'served-since') return locks.servedSince(PROBES)
  if (command.kind === 'block') return block(command.ms)
  if (command.kind === 'loaded-at') return loadedAt
  if (command.kind === 'pid-namespace') return statSync('/proc/self/ns/pid').ino
  if (command.kind !== 'run-once') return Number(await takeTicketLock(command.kind))
  const options = { atLeastMs: DAY_MS }
  return Number(await runOnce(lockspace, command.job, () => undefined, options))
}

process.on(
  'message',
  (command: Command) => void answer(command).then((value) => process.send?.(value)),
)
