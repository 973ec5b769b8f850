import type { Crew, Member } from '../processes/crew.ts'
import type { Fault } from './fault.ts'
import { becomeWell, prove } from './stage.ts'

/** A cluster that grows and shrinks at random stays between these sizes. */
const NODES_MIN = 3
const NODES_MAX = 7

const rollingRestart: Fault = {
  name: 'rolling-restart',
  about: 'each node is stopped in order and started again, one after the other',
  async play(stage) {
    const { members } = stage.crew
    for (const member of members) {
      await stopInOrder(stage.crew, member)
      await stage.crew.start(member)
      await becomeWell(stage)
    }
    return `${members.length} nodes ended with exit code 0`
  },
}

const restartAll: Fault = {
  name: 'restart-all',
  about: 'all nodes are stopped in order at once, and started again',
  async play({ crew }) {
    const { members } = crew
    await Promise.all(members.map((member) => stopInOrder(crew, member)))
    await Promise.all(members.map((member) => crew.start(member)))
    return `${members.length} nodes ended with exit code 0`
  },
}

const replace: Fault = {
  name: 'replace',
  about: 'kill -9 of one node for ever; a new one under a new name takes its place',
  async play({ crew, random }) {
    const member = random.pick(crew.members)
    await crew.end(member, 'SIGKILL')
    crew.dismiss(member)
    const successor = await crew.hire({ joins: true })
    await crew.start(successor)
    return `${successor.name} for ${member.name}`
  },
}

const grow: Fault = {
  name: 'grow',
  about: 'one more node joins',
  isPossible: ({ crew }) => crew.members.length < NODES_MAX,
  async play({ crew }) {
    const before = crew.members.length
    const member = await crew.hire({ joins: true })
    await crew.start(member)
    return `${member.name} joined ${before} nodes`
  },
}

const shrink: Fault = {
  name: 'shrink',
  about: 'one node is stopped in order, for ever',
  isPossible: ({ crew }) => crew.members.length > NODES_MIN,
  async play({ crew, random }) {
    const member = random.pick(crew.members)
    await stopInOrder(crew, member)
    crew.dismiss(member)
    return `${member.name} left, ${crew.members.length} nodes stay`
  },
}

const move: Fault = {
  name: 'move',
  about: 'one node is stopped in order and started again on another address',
  async play({ crew, random }) {
    const member = random.pick(crew.members)
    const before = member.port
    await stopInOrder(crew, member)
    await crew.move(member)
    await crew.start(member)
    return `${member.name} moved from host ${before} to host ${member.port}`
  },
}

async function stopInOrder(crew: Crew, member: Member): Promise<void> {
  const how = await crew.end(member, 'SIGTERM')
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
