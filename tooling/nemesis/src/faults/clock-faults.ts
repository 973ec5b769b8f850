import { setTimeout as delay } from 'node:timers/promises'
import type { Fault } from './fault.ts'
import { prove, running } from './stage.ts'

const HOUR_MS = 3_600_000
/** One hour forward, two hours back, and one hour forward to the right time. */
const STEPS_MS = [HOUR_MS, -2 * HOUR_MS, HOUR_MS]

const clockSteps: Fault = {
  name: 'clock-steps',
  about: 'the time of day of one node jumps by hours',
  async play({ crew, random }) {
    const member = random.pick(crew.members)
    const seen: string[] = []
    for (const stepMs of STEPS_MS) {
      const before = Date.now()
      const { timeOfDay } = await running(member).tamper({ stepMs })
      seen.push(`${((timeOfDay - before) / HOUR_MS).toFixed(1)} h`)
      await delay(1_000)
    }
    prove(seen.join() === '1.0 h,-1.0 h,0.0 h', `${member.name} saw steps of ${seen.join()}`)
    return `${member.name} was ${seen.join(', ')} ahead`
  },
}

export const clockFaults: readonly Fault[] = [clockSteps]
