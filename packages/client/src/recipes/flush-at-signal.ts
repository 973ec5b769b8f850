/** Puts off the end of the process at SIGTERM or SIGINT until no cache is dirty. */
import { clearTimeout, setTimeout } from '@holdfast/transport/timers'
import { watchSignals } from '../base/stop-signals.ts'

/** Node.js drops a pending signal with its last listener, so a busy program must not remove that at each flush. */
const LINGER_MS = 1_000

const flushes = new Set<() => void>()
let unwatch: (() => void) | undefined
let timer: NodeJS.Timeout | undefined
let isStopping = false

/** Calls `flush` at a stop signal. Returns the function to call when nothing is left to flush. */
export function flushAtSignal(flush: () => void): () => void {
  clearTimeout(timer)
  unwatch ??= watchSignals({ signals: ['SIGTERM', 'SIGINT'], stop })
  flushes.add(flush)
  if (isStopping) flush()
  return () => {
    if (!flushes.delete(flush) || flushes.size > 0) return
    if (isStopping) end()
    else timer = setTimeout(end, LINGER_MS).unref()
  }
}

function stop(): void {
  isStopping = true
  for (const flush of flushes) flush()
  if (flushes.size === 0) end()
}

function end(): void {
  clearTimeout(timer)
  unwatch?.()
  unwatch = undefined
  isStopping = false
}
