/** What the programs do. After a change here, record the last release again, as the README says. */
import assert from 'node:assert/strict'
import type { Lockspace } from '@holdfast/client'
import { callsDuring } from './calls.ts'
import { ADDRESSES, connectTo, inProcess, NODES } from './cluster.ts'
import { trafficOf } from './traffic.ts'
import type { Counts } from './verdict.ts'
import { currentThread, now, sleep, type Thread } from './virtual/event-loop.ts'

/** Runs in the process of that name. */
export type Scenario = (process: string) => Promise<Counts>

const IN_FLIGHT = 128
const WARM_UP_ROUNDS = 10
const ROUNDS = 20
/** A node forgets an unused name within this time. */
const CLEAN_UP_MS = 16_000
const CROWD = 64
const CROWD_MS = 6_000
const CROWD_ROUNDS = 8
const PROGRAM_MS = 20_000
/** Longer than the session timeout, so only the keepalive thread can keep the lock. */
const BLOCK_MS = 15_000
const BEFORE_BLOCK_MS = 2_000
const OPTIONS = { timeoutMs: 5_000 }

const openSpace = async (addresses?: string[]): Promise<Lockspace> =>
  (await connectTo(addresses)).lockspace('costs')

async function pair(space: Lockspace, name: string): Promise<void> {
  const lock = await space.acquire(name, OPTIONS)
  await lock.unlock()
}

function request(space: Lockspace, name: string): Promise<unknown> {
  return space.request(name, OPTIONS, async (lock) => lock.token)
}

type Job = () => Promise<unknown>

/** Runs so many jobs in each lane, one after the other. */
async function runRounds(lanes: readonly Job[], rounds: number): Promise<void> {
  await Promise.all(
    lanes.map(async (job) => {
      for (let round = 0; round < rounds; round += 1) await job()
    }),
  )
}

/** The load of the benchmark's row `new-128`. */
async function lanesOnNewNames(job: typeof request): Promise<readonly Job[]> {
  const space = await openSpace()
  let names = 0
  const next = (): Promise<unknown> => {
    names += 1
    return job(space, `name/${names}`)
  }
  const lanes = Array.from({ length: IN_FLIGHT }, () => next)
  await runRounds(lanes, WARM_UP_ROUNDS)
  return lanes
}

async function pairs(process: string): Promise<Counts> {
  const lanes = await lanesOnNewNames(pair)
  await sleep(CLEAN_UP_MS)
  const during = await callsDuring(() => runRounds(lanes, ROUNDS))
  const after = await callsDuring(() => sleep(CLEAN_UP_MS))
  const upkeep = await callsDuring(() => sleep(CLEAN_UP_MS))
  // The nodes forget each name some time later, and that is a part of its pair.
  const atNodes = during(NODES) + after(NODES) - upkeep(NODES)
  return {
    'calls in the client': Math.round(during(process) / (IN_FLIGHT * ROUNDS)),
    'calls at the nodes': Math.round(atNodes / (IN_FLIGHT * ROUNDS)),
  }
}

/** The nodes get the same messages as for a pair. */
async function requests(process: string): Promise<Counts> {
  const lanes = await lanesOnNewNames(request)
  const during = await callsDuring(() => runRounds(lanes, ROUNDS))
  return { 'calls in the client': Math.round(during(process) / (IN_FLIGHT * ROUNDS)) }
}

/** The load of the benchmark's row `contended-64`, after a time of slower turns in which the crowd settles. */
async function contend(process: string): Promise<Counts> {
  const spaces: Lockspace[] = []
  for (let at = 0; at < CROWD; at += 1)
    spaces.push(await openSpace([ADDRESSES[at % ADDRESSES.length] as string]))
  const end = now() + CROWD_MS
  await Promise.all(
    spaces.map(async (space) => {
      while (now() < end) await space.request('wanted', OPTIONS, () => sleep(20))
    }),
  )
  const traffic = await trafficOf(process)
  const lanes = spaces.map((space) => () => pair(space, 'wanted'))
  const during = await callsDuring(() => runRounds(lanes, CROWD_ROUNDS))
  return {
    'calls in the client': Math.round(during(process) / (CROWD * CROWD_ROUNDS)),
    'calls at the nodes': Math.round(during(NODES) / (CROWD * CROWD_ROUNDS)),
    ...traffic,
  }
}

const idle =
  (addresses?: string[]): Scenario =>
  async (process) => {
    await connectTo(addresses)
    await sleep(PROGRAM_MS)
    return await trafficOf(process)
  }

const hold =
  (blockMs: number): Scenario =>
  async (process) => {
    const lock = await (await openSpace()).acquire(process)
    await sleep(BEFORE_BLOCK_MS)
    const thread = currentThread.getStore() as Thread
    thread.blockedUntil = now() + blockMs
    await sleep(PROGRAM_MS - BEFORE_BLOCK_MS)
    lock.signal.throwIfAborted()
    return await trafficOf(process)
  }

async function wait(process: string): Promise<Counts> {
  const held = await inProcess('other', async () => (await openSpace()).acquire('wanted'))
  const granted = (await openSpace()).acquire('wanted')
  assert.equal(await Promise.race([granted, sleep(PROGRAM_MS)]), undefined, 'it has not waited')
  const traffic = await trafficOf(process)
  await inProcess('other', () => held.unlock())
  await granted
  return traffic
}

async function work(process: string): Promise<Counts> {
  const space = await openSpace()
  for (const end = now() + PROGRAM_MS; now() < end;)
    await Promise.all([pair(space, `job/${now()}`), sleep(25)])
  return await trafficOf(process)
}

/**
 * The scenarios of one group run at once on three new nodes, because even idle nodes take long to simulate. So one
 * that counts the nodes' calls is alone, and no two of a group count calls.
 */
export const groups: readonly Readonly<Record<string, Scenario>>[] = [
  { pair: pairs },
  { contended: contend },
  {
    request: requests,
    idle: idle(),
    'idle-3-addresses': idle([...ADDRESSES]),
    holding: hold(0),
    blocked: hold(BLOCK_MS),
    waiting: wait,
    busy: work,
  },
]
