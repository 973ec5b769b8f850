import { createRandom } from '@holdfast/primitives'
import { describe, expect, it } from 'vitest'
import { settled } from '../world/store-world.ts'
import { started } from '../world/world.ts'

/** Three members under either way to agree, behind the calls that these tests need. */
const clusters = {
  voters(seed: number) {
    const faults = { lossPercent: seed % 2 === 0 ? 0 : 3, repeatPercent: 5 }
    const world = started({ seed, hosts: { d: { votes: 0 } } })
    world.setFaults(faults)
    return {
      at: (node) => world.process(node).machine,
      now: (node) => world.localNow(node),
      give: (node, input) => world.input(node, input),
      run: (ms) => world.run(ms),
      start: (node) => world.start(node),
      crash: (node) => world.crash(node),
      cutOff: (node) => (node ? world.isolate(node) : world.healAll()),
    }
  },
  store() {
    const world = settled('abc')
    return {
      at: (node) => world.at(node).machine,
      now: () => world.now,
      give: (node, input) => world.at(node).machine.handle(input, world.now),
      run: (ms) => world.run(ms),
      start: (node) => world.start(node),
      crash: (node) => world.crash(node),
      cutOff(node) {
        world.isCut = (from, to) => from === node || to === node
        world.isAway = (one) => one === node
      },
    }
  },
}

const SEEDS = Array.from({ length: 12 }, (_, seed) => seed)
const ENDS = ['handed-over', 'limit', 'crash', 'partition']

describe.each(Object.entries(clusters))('with %s', (_, create) => {
  it.each(SEEDS)('no newer view is active while a handover may go on: seed %i', (seed) => {
    const cluster = create(seed)
    const [leaver, end] = ['abc'[seed % 3], ENDS[seed % 4]]
    const others = [...'abcd'].filter((node) => node !== leaver)
    const machine = cluster.at(leaver)
    const { epoch } = machine.view
    let isDead = false
    const mayContinue = () => !isDead && machine.mayContinue(cluster.now(leaver))
    const watch = (forMs: number) => {
      for (let ms = 0; ms < forMs; ms += 10) {
        cluster.run(10)
        const isNewer = others.some((node) => cluster.at(node).activeEpoch > epoch)
        expect(isNewer && mayContinue()).toBe(false)
      }
    }
    cluster.give(leaver, { kind: 'hand-over', withinMs: 9_000 })
    cluster.run(10 * createRandom(`${seed}`).below(100))
    cluster.start('d')
    watch(7_000)
    expect([mayContinue(), machine.view.epoch > epoch]).toEqual([true, true])

    if (end === 'handed-over') cluster.give(leaver, { kind: end })
    if (end === 'partition') cluster.cutOff(leaver)
    if (end === 'crash') cluster.crash(leaver)
    isDead = end === 'crash'
    watch({ 'handed-over': 2_500, limit: 4_500 }[end] ?? 12_000)
    for (const node of others) {
      expect(cluster.at(node).view.members.map((one) => one.node)).toEqual(others)
      expect(cluster.at(node).mayTakeOver(cluster.now(node))).toBe(true)
    }
  })

  it.each(SEEDS)('all agree on the data, which never goes back: seed %i', (seed) => {
    const cluster = create(seed)
    const random = createRandom(`${seed}`)
    const [writer, victim] = ['abc'[seed % 3], 'abc'[(seed + 1) % 3]]
    const dataAt = (node) => cluster.at(node).view?.members.find((one) => one.node === writer)?.data
    const byEpoch = new Map<number, string | undefined>()
    for (let count = 1; count <= 30; count += 1) {
      cluster.give(writer, { kind: 'publish', data: `${count}` })
      if (count === 10) cluster.cutOff(victim)
      cluster.run(10 * random.below(60))
      for (const node of 'abc') {
        const epoch = cluster.at(node).view?.epoch ?? 0
        if (!byEpoch.has(epoch)) byEpoch.set(epoch, dataAt(node))
        expect(dataAt(node)).toBe(byEpoch.get(epoch))
      }
    }
    const counts = [...byEpoch].sort(([a], [b]) => a - b).map(([, data]) => Number(data ?? 0))
    expect(counts).toEqual(counts.toSorted((a, b) => a - b))
    cluster.give(writer, { kind: 'publish', data: 'x'.repeat(513) })
    cluster.crash(victim)
    cluster.cutOff(undefined)
    cluster.start(victim)
    cluster.start('d')
    cluster.run(20_000)
    expect([...'abcd'].map(dataAt)).toEqual(['30', '30', '30', '30'])
  })
})
