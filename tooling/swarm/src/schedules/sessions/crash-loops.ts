/** Containers with a node and a program are killed soon after each start. Each such death may cost a session timeout. */
import { createRandom, type Instant, type Millis } from '@holdfast/primitives'
import type { WorldNode } from '../../base/world-node.ts'
import type { ClientLock } from '../../client/contract.ts'
import { Holder } from '../script/holder.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'
import type { Stage } from '../script/stage.ts'
import { stagedOnStore } from '../store/store-worlds.ts'
import { type Cluster, OUTAGE_MS, ratesOf, withDefaultTiming } from './timeout-bounds.ts'

const LOOP_MS: Millis = 50_000
/** The manual's bound, and what the death of a further container may add to it. */
const WAIT_MS_MAX: Millis = 25_000
const FURTHER_MS: Millis = 12_000
const PROBE_MS: Millis = 500

function onStore(count: number, spares: number): Cluster {
  return (options) => {
    const random = createRandom(`${options.seed}/containers`)
    const [sharesMachine, keepsPods] = [random.chance(1, 2), random.chance(1, 2)]
    return stagedOnStore(options, count, spares, { outageMs: OUTAGE_MS, sharesMachine, keepsPods })
  }
}

interface Container {
  /** The stem of its program's names. */
  readonly name: string
  /** The nodes that it starts, in turn. */
  readonly nodes: readonly WorldNode[]
  program?: Holder | undefined
}

function loop(stage: Stage, container: Container, liveMs: Millis, downMs: Millis): void {
  const { world, random } = stage
  const { name, nodes } = container
  const until = world.simulation.now + LOOP_MS
  const outliveMs = random.pick([0, 10_000])
  const live = (count: number): void => {
    const node = nodes[count % nodes.length] as WorldNode
    node.start()
    if (world.simulation.now > until) return
    container.program = new Holder(stage, node, name, { outliveMs })
    stage.after(liveMs + random.below(100), () => {
      node.crash()
      container.program?.client.crash(undefined)
      container.program = undefined
      stage.after(downMs, () => live(count + 1))
    })
  }
  live(0)
}

function holds({ program }: Container, name: string): boolean {
  const locks = [...(program?.client.locks.values() ?? [])]
  return locks.some(({ granted, resource }) => granted && resource.name === name)
}

/** A program at a healthy node asks for new names, and for those of the looping programs. */
function probe(stage: Stage, node: WorldNode, containers: readonly Container[]): void {
  const { world, random } = stage
  const holder = new Holder(stage, node, undefined)
  const mostMs = WAIT_MS_MAX + (containers.length - 1) * FURTHER_MS
  const boundMs = mostMs / Math.min(...ratesOf(stage))
  const waiting = new Map<string, { readonly lock: ClientLock; readonly since: Instant }>()
  const check = (now: Instant): void => {
    for (const [name, { lock, since }] of waiting) {
      if (lock.granted) waiting.delete(name)
      else if (containers.some((one) => holds(one, name))) waiting.set(name, { lock, since: now })
      else if (now - since > boundMs) {
        const sentence = `${name} is closed for over ${mostMs} ms`
        stage.world.report({ kind: 'slow-recovery', checker: 'service-returns', sentence })
      }
    }
  }
  const step = (count: number): void => {
    const { now } = world.simulation
    check(now)
    holder.unlock()
    for (const name of [`new ${count}`, `${random.pick(containers).name} ${count % 16}`])
      if (holder.client.trusted && !waiting.has(name))
        waiting.set(name, { lock: holder.request(name, { noDeadlockWait: true }), since: now })
    stage.after(PROBE_MS, () => step(count + 1))
  }
  step(0)
}

function play(stage: Stage, longestLivesMs: readonly Millis[]): void {
  const { world, random } = stage
  const [healthy, ...others] = stage.others() as [WorldNode, ...WorldNode[]]
  const spares = world.nodes.filter(({ starts }) => starts === 0)
  const containers = others.slice(0, others.length / 2).map((node, index, all) => ({
    name: node.name,
    nodes: [node, ...spares.filter((_, at) => at % all.length === index)],
  }))
  const liveMs = 200 + random.below(random.pick(longestLivesMs))
  const downMs = random.pick([200, 200, 1_000, 4_000])
  for (const [index, container] of containers.entries())
    stage.after(index * random.below(liveMs + downMs), () => loop(stage, container, liveMs, downMs))
  // A program may be killed or close at any time, and delay the recovery.
  if (world.pausePrograms === undefined) probe(stage, healthy, containers)
}

const COUNTS = [3, 3, 5]

export const crashLoops: readonly Schedule[] = [
  withDefaultTiming(
    'crash-loop',
    21,
    COUNTS.flatMap((count) => [(options) => staged(options, voters(count)), onStore(count, 0)]),
    (stage) => play(stage, [1_500, 4_000, 15_000]),
  ),
  // A node on a store has a new name at each start, so the backoff of admissions does not slow its loop.
  withDefaultTiming(
    'crash-loop-under-new-names',
    21,
    COUNTS.map((count) => onStore(count, 10)),
    (stage) => play(stage, [300, 1_500, 3_000, 8_000]),
  ),
]
