/** The fixed forms of the most frequent events. `docs/wire.md` has the layout. */

import type { ByteReader, ByteWriter, FixedForms } from '@holdfast/transport'
import { lockModes, type SessionEvent } from './messages.ts'

const HEAD = { granted: 2, unlocked: 3, blocking: 4, pong: 5, queued: 7 } as const

type Completion = Extract<SessionEvent, { readonly kind: 'completion' }>

export const hotEvents: FixedForms<SessionEvent> = {
  write(to, event) {
    switch (event.kind) {
      case 'completion':
        return writeCompletion(to, event)
      case 'blocking':
        to.byte(HEAD.blocking)
        to.uint(event.lock)
        to.oneOf(lockModes, event.mode)
        return 3
      case 'queued':
        if (event.place === undefined) return 0
        to.byte(HEAD.queued)
        to.uint(event.call)
        to.uint(event.lock)
        to.uint(event.place)
        return 4
      case 'pong':
        to.byte(HEAD.pong)
        to.uint(event.call)
        to.uint(event.sent)
        to.millis(event.authorityMs)
        return 4
      default:
        return 0
    }
  },
  read(from, head) {
    switch (head) {
      case HEAD.granted:
        return readCompletion(from, 'granted')
      case HEAD.unlocked:
        return readCompletion(from, 'unlocked')
      case HEAD.blocking:
        return { kind: 'blocking', lock: from.uint(), mode: from.oneOf(lockModes) }
      case HEAD.queued:
        return { kind: 'queued', call: from.uint(), lock: from.uint(), place: from.uint() }
      case HEAD.pong:
        return { kind: 'pong', call: from.uint(), sent: from.uint(), authorityMs: from.millis() }
      default:
        return undefined
    }
  },
}

function writeCompletion(to: ByteWriter, event: Completion): number {
  const { call, lock, outcome, mode, token } = event
  if (outcome === 'unlocked') {
    to.byte(HEAD.unlocked)
    to.uint(call)
    to.uint(lock)
    return 4
  }
  if (outcome !== 'granted' || mode === undefined) return 0
  to.byte(HEAD.granted)
  to.uint(call)
  to.uint(lock)
  to.oneOf(lockModes, mode)
  to.flags(token !== undefined)
  if (token === undefined) return 5
  to.uint63(token)
  return 6
}

/**
 * Gives both kinds of completions the same fields, because V8 runs code on objects
 * of one shape faster.
 */
function readCompletion(from: ByteReader, outcome: 'granted' | 'unlocked'): Completion {
  const call = from.uint()
  const lock = from.uint()
  const isGranted = outcome === 'granted'
  const mode = isGranted ? from.oneOf(lockModes) : undefined
  const token = isGranted && from.flags(1) === 1 ? from.uint63() : undefined
  return { kind: 'completion', call, lock, outcome, mode, token } as Completion
}
