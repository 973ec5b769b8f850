import { setTimeout as delay } from 'node:timers/promises'
import type { ActiveImpairment, Port } from '../network/switch.ts'
import type { Member } from '../processes/node-set.ts'
import type { Fault } from './fault.ts'
import { CLIENT_FAULT_MS, FAULT_DURATION_MS, impairFor, prove, type Testbed } from './testbed.ts'

/** Partitions nodes from each other. The clients on their hosts still reach all nodes. */
const PEERS_LOST = { net: 'peers', lossPercent: 100 } as const

const isolate: Fault = {
  name: 'isolate',
  about: 'the machine of one node is cut off from all others, with its own clients',
  async play(testbed) {
    const { name, port } = testbed.random.pick(testbed.nodeSet.members)
    const isHit = (from: Port, to: Port): boolean => from === port || to === port
    const ms = testbed.random.pick([FAULT_DURATION_MS, CLIENT_FAULT_MS])
    return proveLoss(
      await impairFor(ms, testbed, { isHit, lossPercent: 100 }),
      `of ${name} in ${ms / 1_000} s`,
    )
  },
}

const halves: Fault = {
  name: 'halves',
  about: 'fewer than half of the nodes are cut off from the others; clients reach all',
  async play(testbed) {
    const members = shuffled(testbed)
    const fewer = portsOf(members.slice(0, Math.floor((members.length - 1) / 2)))
    const all = portsOf(members)
    const isHit = (from: Port, to: Port): boolean =>
      all.has(from) && all.has(to) && fewer.has(from) !== fewer.has(to)
    const active = await impairFor(FAULT_DURATION_MS, testbed, { isHit, ...PEERS_LOST })
    return proveLoss(active, `between ${fewer.size} and ${all.size - fewer.size} nodes`)
  },
}

const oneWay: Fault = {
  name: 'one-way',
  about: 'nothing that one node sends to other nodes arrives',
  async play(testbed) {
    const { name, port } = testbed.random.pick(testbed.nodeSet.members)
    const nodes = portsOf(testbed.nodeSet.members)
    const back = testbed.network.begin({
      net: 'peers',
      isHit: (from, to) => to === port && nodes.has(from),
    })
    const isHit = (from: Port, to: Port): boolean => from === port && nodes.has(to)
    const active = await impairFor(FAULT_DURATION_MS, testbed, { isHit, ...PEERS_LOST })
    back.end()
    prove(back.passed > 0, `nothing came back to ${name}`)
    return `${proveLoss(active, `from ${name}`)}, ${back.passed} passed the other way`
  },
}

const link: Fault = {
  name: 'link',
  about: 'two nodes do not reach each other, all others reach both',
  async play(testbed) {
    const [one, other] = shuffled(testbed)
    const isHit = between(one, other)
    const active = await impairFor(FAULT_DURATION_MS, testbed, { isHit, ...PEERS_LOST })
    return proveLoss(active, `between ${one?.name} and ${other?.name}`)
  },
}

const FLAPS = 4
const flapping: Fault = {
  name: 'flapping',
  about: 'the machine of a node is cut off for a second, and back for a second, again and again',
  async play(testbed) {
    const { name, port } = testbed.random.pick(testbed.nodeSet.members)
    const isHit = (from: Port, to: Port): boolean => from === port || to === port
    const counts: number[] = []
    for (let flap = 0; flap < FLAPS; flap += 1) {
      const { lost } = await impairFor(1_000, testbed, { isHit, lossPercent: 100 })
      counts.push(lost)
      await delay(1_000)
    }
    prove(Math.min(...counts) > 0, `a cut of ${name} lost no frame`)
    return `${counts.join(' + ')} frames of ${name} lost`
  },
}

const loss: Fault = {
  name: 'loss',
  about: 'a tenth of all frames is lost',
  async play(testbed) {
    const { lost, passed } = await impairFor(FAULT_DURATION_MS, testbed, {
      isHit: () => true,
      lossPercent: 10,
    })
    prove(lost > 0, 'no frame was lost')
    return `${lost} frames of ${lost + passed} lost`
  },
}

const DELAY_MS = 50
const late: Fault = {
  name: 'delay',
  about: `each frame is ${DELAY_MS} ms late`,
  async play(testbed) {
    const active = await impairFor(FAULT_DURATION_MS, testbed, {
      isHit: () => true,
      delayMs: DELAY_MS,
    })
    prove(active.late > 0, 'no frame was late')
    return `${active.late} frames ${DELAY_MS} ms late`
  },
}

function proveLoss({ lost }: ActiveImpairment, where: string): string {
  prove(lost > 0, `no frame ${where} was lost`)
  return `${lost} frames ${where} lost`
}

function between(
  one: Member | undefined,
  other: Member | undefined,
): (a: Port, b: Port) => boolean {
  return (from, to) =>
    (from === one?.port && to === other?.port) || (from === other?.port && to === one?.port)
}

const portsOf = (members: readonly Member[]): ReadonlySet<Port> =>
  new Set(members.map(({ port }) => port))

function shuffled({ nodeSet, random }: Testbed): readonly Member[] {
  const rest = [...nodeSet.members]
  return nodeSet.members.flatMap(() => rest.splice(random.below(rest.length), 1))
}

export const networkFaults: readonly Fault[] = [isolate, halves, oneWay, link, flapping, loss, late]
