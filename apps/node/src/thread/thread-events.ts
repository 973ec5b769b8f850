/**
 * Carries the node's events to the program, in order. Most new names cause an `appointed`, and a message for each would cost
 * more than the lock. So only their keys are sent, in batches.
 */
import type { Millis } from '@holdfast/primitives'
import { setTimeout } from '@holdfast/transport/timers'
import type { NodeEvent } from '../options/events.ts'
import type { ToProgram, ToThread } from './protocol.ts'

const BATCH_MS: Millis = 20

/** Returns the `onEvent` of the node in the thread. */
export function sendEvents(program: ToProgram): (event: NodeEvent) => void {
  const keys: string[] = []
  const flush = (): void => {
    if (keys.length > 0) program.notify('appointed', keys.splice(0))
  }
  return (event) => {
    if (event.kind !== 'locks' || event.fact.kind !== 'appointed') {
      flush()
      program.notify('event', event)
    } else if (keys.push(event.fact.key) === 1) setTimeout(flush, BATCH_MS).unref()
  }
}

export function receiveEvents(thread: ToThread, onEvent: (event: NodeEvent) => void): void {
  thread.serve({
    event: onEvent,
    appointed(keys) {
      for (const key of keys) onEvent({ kind: 'locks', fact: { kind: 'appointed', key } })
    },
  })
}
