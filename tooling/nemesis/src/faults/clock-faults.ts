import { setTimeout as delay } from 'node:timers/promises'
import type { Fault } from './fault.ts'
import { prove, running } from './testbed.ts'

const HOUR_MS = 3_600_000
/** Clock steps, both shorter than a lease and far longer. They sum to zero. */
const STEPS_MS = [500, -500, HOUR_MS, -2 * HOUR_MS, HOUR_MS]

/** `step` resolves with the wall-clock time that the process reads afterwards. */
async function stepAll(name: string, step: (stepMs: number) => Promise<number>): Promise<string> {
  let aheadMs = 0
  for (const stepMs of STEPS_MS) {
    aheadMs += stepMs
    const before = Date.now()
    const real = (await step(stepMs)) - aheadMs
    prove(before <= real && real <= Date.now(), `${name} did not see a step of ${stepMs} ms`)
    await delay(600)
  }
  return `${name} saw ${STEPS_MS.length} steps, of 0.5 s to 2 h`
}

const clockSteps: Fault = {
  name: 'clock-steps',
  about: 'the wall clock of one node steps forward and back',
  play({ nodeSet, random }) {
    const member = random.pick(nodeSet.members)
    return stepAll(
      member.name,
      async (stepMs) => (await running(member).tamper({ stepMs })).timeOfDay,
    )
  },
}

const clientSteps: Fault = {
  name: 'client-steps',
  about: 'the wall clock of one client steps forward and back',
  play({ clients, random }) {
    const client = random.pick(clients.running)
    return stepAll(client.name, async (stepMs) => Number(await client.ask({ stepMs })))
  },
}

export const clockFaults: readonly Fault[] = [clockSteps, clientSteps]
