/** Each case in which the client goes on with a weaker guarantee than it was asked for. */
import { visible } from '@holdfast/session/internal'
import { sharedValue } from './copies.ts'

type Fallback = 'discovery' | 'thread'

/** Node.js puts up to 40 characters before the first line. */
const WARNINGS: Readonly<Record<Fallback, string>> = {
  discovery: `this program knows no other node.
Until a later query for them succeeds, it loses its locks when its node stops.
Give it several addresses, or remove this cause:`,
  thread: `the client cannot start a thread.
Synchronous work then counts as a pause, and may cost this program its locks.
Keep such work short, or remove this cause:`,
}

export const warned: Set<string> = sharedValue('warned', new Set())

/** Warns once in a process for each case. */
export function warnOfFallback(which: Fallback, cause?: unknown): void {
  if (warned.has(which)) return
  warned.add(which)
  const detail = cause === undefined ? {} : { detail: visible(String(cause)) }
  process.emitWarning(WARNINGS[which], { type: 'HoldfastFallbackWarning', ...detail })
}
