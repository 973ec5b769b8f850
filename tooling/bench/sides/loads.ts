/** What a client process does. Each load is written once, for all systems. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Load } from '../measure/baselines.ts'
import { SLOTS, type Use } from '../measure/lanes.ts'
import { type ClientSpec, startClient } from './start-client.ts'

/** One pass of a loop. A load has one for each of its concurrent loops. */
export type Step = () => Promise<unknown>

interface Caller {
  readonly spec: ClientSpec
  /** One for each connection. */
  readonly uses: readonly Use[]
  /** Where a load records its latencies, in ms. */
  readonly times: number[]
}

/** The mean. A job takes from half of that to one and a half times. */
const JOB_MS = 80
/** How long a request needs to get into the queue. */
const QUEUED_MS = 3
/** Keeps the new names of several processes apart. */
const NAMES_PER_PROCESS = 200_000_000

export const LOADS: Readonly<Record<Load, (caller: Caller) => readonly Step[]>> = {
  idle: () => [],
  // Records nothing, because that would cost as much as a fast pair.
  pairs: (caller) => eachLane(caller, (use, key) => use(key)),
  latency: (caller) =>
    eachLane(caller, async (use, key) => {
      const since = performance.now()
      await use(key)
      caller.times.push(performance.now() - since)
    }),
  jobs,
  arrivals,
  'hand-off': (caller) => [() => handOff(caller)],
  kill: (caller) => [() => killHolder(caller)],
  hold: (caller) =>
    eachLane(caller, (use, key) => use(key, () => new Promise(() => caller.times.push(0)))),
}

let lastName = 0

function eachLane(
  { spec, uses }: Caller,
  pass: (use: Use, key: number) => Promise<unknown>,
): readonly Step[] {
  const { names, index = 0, inFlight = 1 } = spec
  const keyOf = (lane: number): number => {
    if (names !== 'new') return names === undefined ? lane : Math.floor(Math.random() * names)
    lastName += 1
    return index * NAMES_PER_PROCESS + lastName
  }
  return Array.from({ length: inFlight }, (_, lane) => {
    const use = uses[lane % uses.length] as Use
    return () => pass(use, keyOf(lane))
  })
}

/** Jobs in the slots of a semaphore. Records the wait for a slot. */
function jobs(caller: Caller): readonly Step[] {
  let inside = 0
  return eachLane(caller, (use, key) => {
    const since = performance.now()
    return use(key, async () => {
      caller.times.push(performance.now() - since)
      inside += 1
      if (inside > SLOTS) throw new Error(`${inside} callers are in ${SLOTS} slots`)
      await delay(JOB_MS * (0.5 + Math.random()))
      inside -= 1
    })
  })
}

/**
 * Starts calls as a Poisson process, however many still wait. Their times count from the scheduled arrival,
 * so a stall shows in every call that it delays (no coordinated omission).
 */
function arrivals(caller: Caller): readonly Step[] {
  const meanMs = 1_000 / (caller.spec.callsPerSecond ?? 1)
  let next = performance.now()
  return eachLane(caller, async (use, key) => {
    next -= meanMs * Math.log(1 - Math.random())
    const at = next
    while (performance.now() < at) await delay(Math.max(1, at - performance.now()))
    // A failure is an unhandled rejection, which ends the process and fails the row.
    void use(key, () => caller.times.push(performance.now() - at))
  }).slice(0, 1)
}

/** Records the time from an unlock to the grant of the next waiter. */
async function handOff({ uses, times }: Caller): Promise<void> {
  const [first, second] = uses as readonly [Use, Use]
  let next: Promise<unknown> | undefined
  let since = 0
  await first(0, async () => {
    next = second(0, () => times.push(performance.now() - since))
    await delay(QUEUED_MS)
    since = performance.now()
  })
  await next
}

/** The same from the kill of the holder's process. */
async function killHolder({ spec, uses, times }: Caller): Promise<void> {
  await using holder = await startClient(spec)
  for (let held = 0; held === 0;) held = (await holder.sample('hold', 50)).times.length
  let since = 0
  const next = uses[0]?.(0, () => times.push(performance.now() - since))
  await delay(10 * QUEUED_MS)
  since = performance.now()
  process.kill(holder.pid, 'SIGKILL')
  await next
}
