// @module-tag slow
/** Members that crash soon after each start, and a client of a healthy node that asks for new names meanwhile. */
import { TIMING_DEFAULT } from '@holdfast/membership'
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'
import { Program } from './program.ts'

const healthy = ['n1', 'n2', 'n3']
const STEP_MS = 50
const LOOP_MS = 30_000

/** Returns how long each name has waited, or still waits. The loopers take turns. */
function waitsBeside(loopers: readonly string[], liveMs: number, downMs: number): number[] {
  const cluster = new MachineCluster(healthy)
  cluster.run(5_000)
  const session = cluster.session('n1')
  const cycleMs = liveMs + downMs
  const waiting = new Map<number, number>()
  const waits: number[] = []
  for (let at = 0; at < LOOP_MS; at += STEP_MS) {
    for (const [index, name] of loopers.entries()) {
      const phase = (at - (index * cycleMs) / loopers.length) % cycleMs
      if (phase === 0) cluster.start(name)
      if (phase === liveMs) cluster.crash(name)
    }
    waiting.set(cluster.request('n1', session, at + 1, `name ${at}`), cluster.now)
    cluster.run(STEP_MS)
    for (const [call, since] of waiting) {
      if (cluster.completion('n1', session, call)?.outcome !== 'granted') continue
      waits.push(cluster.now - since)
      waiting.delete(call)
    }
  }
  // They really were members, again and again.
  expect(cluster.machine('n1').view?.epoch).toBeGreaterThan(3 * loopers.length)
  return [...waits, ...[...waiting.values()].map((since) => cluster.now - since)]
}

// A member that has lived in an active view has its share of the names. Those wait until the next view is active,
// which each further crash puts off, until the loopers have to pause.
test.each([
  { loopers: ['x'], liveMs: 1_000, downMs: 1_000, starvedMs: 6_000 },
  { loopers: ['x'], liveMs: 300, downMs: 300, starvedMs: 6_000 },
  { loopers: ['x', 'y', 'z'], liveMs: 2_000, downMs: 1_000, starvedMs: 15_000 },
])('beside $loopers, each alive for $liveMs ms, no name starves and most do not wait', (loop) => {
  const waits = waitsBeside(loop.loopers, loop.liveMs, loop.downMs)
  expect(waits.filter((ms) => ms > loop.starvedMs)).toEqual([])
  expect(waits.filter((ms) => ms > 500).length).toBeLessThan(waits.length / 4)
})

test.for([
  { names: 'one name', nameOf: () => 'x', liveMs: 4_000 },
  { names: 'new names', nameOf: (life) => `x${life}`, liveMs: 4_000 },
  { names: 'new names', nameOf: (life) => `x${life}`, liveMs: 1_300 },
  { names: 'new names', nameOf: (life) => `x${life}`, liveMs: 400 },
])(
  'a node under $names that dies with its program every $liveMs ms closes no name for 25 s',
  ({ nameOf, liveMs }) => {
    const timing = { ...TIMING_DEFAULT, sessionTimeoutMs: 10_000 }
    const cluster = new MachineCluster(healthy, {}, { timing }).ready()
    const live = (life, forMs) => {
      cluster.start(nameOf(life))
      const program = new Program(cluster, [nameOf(life)])
      cluster.run(50)
      const call = program.request(1, 'job')
      cluster.run(forMs)
      cluster.crash(nameOf(life))
      program.isFrozen = true
      return program.answer(call)?.outcome
    }
    expect(live(0, 2_000)).toBe('granted')
    const diedAt = cluster.now
    const rival = new Program(cluster, ['n1'])
    const call = rival.request(1, 'job')
    for (let life = 1; cluster.now + liveMs < diedAt + 25_000; life += 1) live(life, liveMs)
    expect(rival.answer(call)?.outcome).toBe('granted')
  },
)
