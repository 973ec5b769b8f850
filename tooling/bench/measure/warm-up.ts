/**
 * Warms processes up until V8 has settled: they gain hardly any machine code. After a fixed time, a slow
 * machine would measure the compiler. The CPU time of V8's threads cannot tell, as they also collect garbage.
 */
import { cpuTimeOf, machineCodeOf } from './system.ts'

/** New machine code per second of CPU time. Cold code gains ten to thirty times as much. */
const SETTLED_BYTES = 24 * 1_024
/** Each takes half a round. */
const STEPS_MAX = 12

/** Returns false if V8 has not settled in the last step. */
export async function warmUp(
  work: (forMs: number) => Promise<unknown>,
  pids: readonly number[],
  roundMs: number,
): Promise<boolean> {
  for (let step = 0; step < STEPS_MAX; step += 1) {
    const [bytes, cpuUs] = [machineCodeOf(pids), cpuTimeOf(pids)]
    await work(roundMs / 2)
    const cpuSeconds = (cpuTimeOf(pids) - cpuUs) / 1e6
    if (Math.abs(machineCodeOf(pids) - bytes) < SETTLED_BYTES * cpuSeconds) return true
  }
  return false
}
