/** A rolling restart invalidates no value block, whatever calls are in flight. */
import { createRandom } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import { isSweep } from '../support/sweep.ts'
import { MachineCluster } from './cluster.ts'
import { Program } from './program.ts'

const NODES = ['n1', 'n2', 'n3']
const NAMES = Array.from({ length: 6 }, (_, at) => `counter-${at}`)
const USE_VALUE = { useValue: true, noQueue: false, notify: false }

const WAYS = {
  requests: {},
  'requests beside an NL lock': { hasNL: true },
  'requests that do not queue': { options: { noQueue: true } },
  'requests that time out': { options: { timeoutMs: 15 } },
  'unlocks that write nothing': { writes: false },
  conversions: { hasNL: true, converts: true },
}

/** Increments the value under EX, again and again. Yields each call, and is resumed with its completion. */
function* countUp(world, program, name, { hasNL, converts, options, writes = true }) {
  const first = ++world.locks
  if (hasNL) yield program.request(first, name, { mode: 'NL' })
  for (;;) {
    const lock = converts ? first : ++world.locks
    const { outcome, value } = yield converts
      ? program.call({ kind: 'convert', lock, mode: 'EX', ...USE_VALUE })
      : program.request(lock, name, { ...USE_VALUE, ...options })
    if (outcome !== 'granted') continue
    const count = world.counts.get(name) ?? 0
    world.reads.push({ name, isValid: value.valid, missed: count - (value.bytes[0] ?? 0) })
    if (writes) world.counts.set(name, (count + 1) % 256)
    const end = converts ? { kind: 'convert', mode: 'NL', ...USE_VALUE } : { kind: 'unlock' }
    yield program.call({ ...end, lock, ...(writes && { value: Uint8Array.of(count + 1) }) })
  }
}

/** One or two programs count up each name, while all nodes restart in turn. Returns what they have read. */
function readsInRollingRestart(seed, way) {
  const random = createRandom(`values ${seed}`)
  const cluster = new MachineCluster().ready()
  const world = { locks: 0, counts: new Map(), reads: [] }
  const programs = NODES.map((node) => new Program(cluster, [node, ...NODES]))
  for (const name of NAMES) programs[0].take(++world.locks, name, { mode: 'NL', useValue: true })
  const jobs = NAMES.flatMap((name) =>
    [...new Set([random.pick(programs), random.pick(programs)])].map((program) => {
      const steps = countUp(world, program, name, way)
      return { program, steps, call: steps.next().value }
    }),
  )
  const step = () => {
    cluster.later(1, step)
    cluster.latencyMs = random.pick([1, 3, 10])
    const job = random.pick(jobs)
    const answer = job.program.events.findLast(({ call }) => call === job.call)
    if (answer?.kind === 'completion') job.call = job.steps.next(answer).value
  }
  step()
  const work = () => {
    const enough = world.reads.length + 20
    cluster.runUntil(() => world.reads.length > enough)
  }
  for (const node of NODES) {
    work()
    cluster.give(node, { kind: 'leave' })
    cluster.untilStopped(node)
    cluster.start(node, { record: cluster.records.get(node) })
    cluster.runUntil(() =>
      cluster.nodes.get(node).facts.some(({ fact }) => fact.kind === 'recovered'),
    )
  }
  work()
  return world.reads
}

test.each(Object.entries(WAYS))('values stay valid under %s', (_, way) => {
  for (let seed = 0; seed < (isSweep ? 100 : 4); seed += 1) {
    const faults = readsInRollingRestart(seed, way).filter(
      ({ isValid, missed }) => !isValid || missed,
    )
    expect(faults.slice(0, 3), `seed ${seed}`).toEqual([])
  }
})
