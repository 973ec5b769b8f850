/** What a world's options mean for session timeouts. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { FaultLog } from '../checkers/fault-log.ts'
import type { SwarmOptions } from './options.ts'

export function createFaultLog(options: SwarmOptions, now: () => Instant): FaultLog {
  const { timing, timeoutMs = 0, store } = options
  const { promiseMs, graceMs = 0 } = timing
  const reachMs = Math.max(promiseMs + graceMs, timeoutMs, store?.outageMs ?? 0)
  return new FaultLog({ now, promiseMs, reachMs })
}

/** Most clients take the cluster's timeout. Some ask for less, or for none, as those of 0.3.0. */
export function drawClientTimeout(
  { timeoutMs = 0, needsFullTimeout }: SwarmOptions,
  random: Random,
): Millis {
  return needsFullTimeout ? timeoutMs : Math.round(timeoutMs * random.pick([1, 1, 1, 1, 0.6, 0]))
}
