import { setTimeout as delay } from 'node:timers/promises'
import { stateOf } from '../processes/daemon.ts'
import type { Fault } from './fault.ts'
import { CLIENT_FAULT_MS, FAULT_DURATION_MS, prove, running, type Testbed } from './testbed.ts'

const kill: Fault = {
  name: 'kill',
  about: 'kill -9 of one node, started again later',
  async play({ nodeSet, random }) {
    const member = random.pick(nodeSet.members)
    const how = await nodeSet.end(member, 'SIGKILL')
    prove(how === 'SIGKILL', `${member.name} ended by ${how}`)
    await delay(FAULT_DURATION_MS)
    await nodeSet.start(member)
    return `${member.name} ended by ${how}`
  },
}

const stop: Fault = {
  name: 'stop',
  about: 'one node stalls, and resumes',
  async play({ nodeSet, random }) {
    const member = random.pick(nodeSet.members)
    await pauseProcess(running(member), member.name)
    return `${member.name} in state T for ${FAULT_DURATION_MS / 1_000} s`
  },
}

const killClient: Fault = {
  name: 'kill-client',
  about: 'kill -9 of one client, and another one in its place',
  async play({ clients, random }) {
    const client = random.pick(clients.running)
    await clients.replace(client)
    return `${client.name} ended by SIGKILL`
  },
}

const stopClient: Fault = {
  name: 'stop-client',
  about: 'one client stalls, and resumes with what it believes',
  async play({ clients, random }: Testbed) {
    const client = random.pick(clients.running)
    await pauseProcess(client, client.name, CLIENT_FAULT_MS)
    return `${client.name} in state T for ${CLIENT_FAULT_MS / 1_000} s`
  },
}

interface Stoppable {
  readonly pid: number
  signal(signal: NodeJS.Signals): void
}

export async function pauseProcess(
  process: Stoppable,
  name: string,
  ms: number = FAULT_DURATION_MS,
): Promise<void> {
  process.signal('SIGSTOP')
  await delay(ms)
  const state = stateOf(process.pid)
  process.signal('SIGCONT')
  prove(state === 'T', `${name} was in state ${state}, not stopped`)
}

export const processFaults: readonly Fault[] = [kill, killClient, stop, stopClient]
