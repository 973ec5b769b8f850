import type { Member, NodeSet } from '../processes/node-set.ts'
import type { Fault } from './fault.ts'
import { awaitHealthy, prove } from './testbed.ts'

/** A cluster that grows and shrinks at random stays between these sizes. */
const NODES_MIN = 3
const NODES_MAX = 7

const rollingRestart: Fault = {
  name: 'rolling-restart',
  about: 'each node is stopped in order and started again, one after the other',
  async play(testbed) {
    const { members } = testbed.nodeSet
    for (const member of members) {
      await stopGracefully(testbed.nodeSet, member)
      await testbed.nodeSet.start(member)
      await awaitHealthy(testbed)
    }
    return `${members.length} nodes ended with exit code 0`
  },
}

const restartAll: Fault = {
  name: 'restart-all',
  about: 'all nodes are stopped in order at once, and started again',
  async play({ nodeSet }) {
    const { members } = nodeSet
    await Promise.all(members.map((member) => stopGracefully(nodeSet, member)))
    await Promise.all(members.map((member) => nodeSet.start(member)))
    return `${members.length} nodes ended with exit code 0`
  },
}

const replace: Fault = {
  name: 'replace',
  about: 'kill -9 of one node for ever; a new one under a new name takes its place',
  async play({ nodeSet, random }) {
    const member = random.pick(nodeSet.members)
    await nodeSet.end(member, 'SIGKILL')
    nodeSet.decommission(member)
    const successor = await nodeSet.provision({ joins: true })
    await nodeSet.start(successor)
    return `${successor.name} for ${member.name}`
  },
}

const grow: Fault = {
  name: 'grow',
  about: 'one more node joins',
  isPossible: ({ nodeSet }) => nodeSet.members.length < NODES_MAX,
  async play({ nodeSet }) {
    const before = nodeSet.members.length
    const member = await nodeSet.provision({ joins: true })
    await nodeSet.start(member)
    return `${member.name} joined ${before} nodes`
  },
}

const shrink: Fault = {
  name: 'shrink',
  about: 'one node is stopped in order, for ever',
  isPossible: ({ nodeSet }) => nodeSet.members.length > NODES_MIN,
  async play({ nodeSet, random }) {
    const member = random.pick(nodeSet.members)
    await stopGracefully(nodeSet, member)
    nodeSet.decommission(member)
    return `${member.name} left, ${nodeSet.members.length} nodes stay`
  },
}

const move: Fault = {
  name: 'move',
  about: 'one node is stopped in order and started again on another address',
  async play({ nodeSet, random }) {
    const member = random.pick(nodeSet.members)
    const before = member.port
    await stopGracefully(nodeSet, member)
    await nodeSet.move(member)
    await nodeSet.start(member)
    return `${member.name} moved from host ${before} to host ${member.port}`
  },
}

async function stopGracefully(nodeSet: NodeSet, member: Member): Promise<void> {
  const how = await nodeSet.end(member, 'SIGTERM')
  prove(how === 'exit code 0', `${member.name} ended with ${how}`)
}

export const operatorFaults: readonly Fault[] = [
  rollingRestart,
  restartAll,
  replace,
  grow,
  shrink,
  move,
]
