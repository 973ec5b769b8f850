/**
 * Steps the wall clocks of programs and agents. They detect that through the client library's production
 * clock.
 */
import { createGuardedClock, type SessionClock } from '@holdfast/client/internal'
import { drawStepMs, MachineClocks } from '../base/machine-clocks.ts'
import type { World } from '../world/world.ts'
import { machines, performance } from './virtual-system.ts'

export function sessionClockOf(program: string): SessionClock {
  const clocks = machines.get(program) ?? new MachineClocks(performance.now)
  machines.set(program, clocks)
  return createGuardedClock(clocks, clocks.wall)
}

/** Plans the steps, in half of the worlds. */
export function stepClocks({ simulation, options, counts, faultLog }: World): void {
  const random = simulation.random('clock steps')
  const { mayLose, timing, faultMs } = options
  if (random.chance(1, 2)) return
  // A program counts a forward step as a suspend.
  const logStep = (program: string, byMs: number): void => {
    const kind = byMs > timing.promiseMs / 6 ? 'severe' : 'outage'
    faultLog.add({ kind, program }, 0)
  }
  const step = (): void => {
    if (machines.size === 0) return
    const [program, clocks] = random.pick([...machines])
    const drawnMs = drawStepMs(random, timing.promiseMs)
    // Where locks must stay, a clock gains at most 500 ms of the default timing.
    const byMs = mayLose === undefined ? drawnMs : Math.min(drawnMs, timing.promiseMs / 6)
    // A forward step would be a second fault, which may use up the time for a session failover.
    if (mayLose === 'no lock' && byMs > 0) return
    if (mayLose !== undefined && clocks.steppedMs !== 0) return
    clocks.steppedMs += byMs
    if (byMs > 0) logStep(program, byMs)
    counts.faults['client-clock-step'] = (counts.faults['client-clock-step'] ?? 0) + 1
    simulation.trace.add(simulation.now, program, 'clock-step', { byMs })
  }
  for (let count = 0; count < 12; count += 1)
    simulation.after(random.below(Math.floor(faultMs)), step)
}
