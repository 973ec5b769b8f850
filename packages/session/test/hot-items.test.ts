// @module-tag slow
import type { Random } from '@holdfast/primitives/internal'
import {
  type Draws,
  describeFixedForms,
  mostly,
  rarely,
  recordOf,
} from '@holdfast/transport/internal/fixed-forms'
import { describe } from 'vitest'
import { isSessionCall } from '../src/checks/check-call.ts'
import { isSessionEvent } from '../src/checks/check-event.ts'
import { hotCalls } from '../src/frames/hot-calls.ts'
import { hotEvents } from '../src/frames/hot-events.ts'
import type { SessionCall, SessionEvent } from '../src/model/messages.ts'

type Kind<Union, Name> = Extract<Union, { readonly kind: Name }>

const uint = mostly([0, 1, 127, 128, 300, 2 ** 28, 2 ** 32 + 5, 2 ** 53 - 1], [-1, 0.5, 2 ** 53])
const mode = mostly(['NL', 'CR', 'CW', 'PR', 'PW', 'EX'], ['XX'])
const token = mostly([0n, 1n, (5n << 40n) + 7n, 2n ** 63n - 1n], [2n ** 63n, -1n])
const millis = mostly([0, 1, 812.25, 1e9], [-0, -1, Number.NaN, Number.POSITIVE_INFINITY])
const text = mostly(
  ['a', 'orders', '\u00ff\u0000', 'x'.repeat(255)],
  ['', 'x'.repeat(256), '\u0100'],
)
const flag = (random: Random): unknown => random.chance(1, 2)
const bytes = (): unknown => new Uint8Array([1, 2])
const range = (): unknown => ({ start: 1n, end: 2n })
const only = (value: unknown) => (): unknown => value

const terms = {
  noQueue: flag,
  range: rarely(range),
  tellHolders: rarely(flag),
  atHead: rarely(flag),
  anyOrder: rarely(flag),
  alternatePR: rarely(flag),
  alternateCW: rarely(flag),
  noDeadlockWait: rarely(flag),
  noDeadlockBlock: rarely(flag),
  persistent: rarely(flag),
  priority: rarely(uint),
  timeoutMs: rarely(uint),
}
const resource: Draws<Kind<SessionCall, 'request'>['resource']> = {
  space: text,
  name: text,
  path: rarely(only(['above'])),
}

const request: Draws<Kind<SessionCall, 'request'>> = {
  kind: only('request'),
  call: uint,
  lock: uint,
  resource: recordOf(resource),
  mode,
  ...terms,
  useValue: flag,
  notify: flag,
  expedite: rarely(flag),
  parent: rarely(uint),
  owner: rarely(text),
  alone: (random) => random.pick([true, true, undefined, false]),
  masterHere: rarely(flag),
  keep: rarely(flag),
}
const convert: Draws<Kind<SessionCall, 'convert'>> = {
  kind: only('convert'),
  call: uint,
  lock: uint,
  mode,
  ...terms,
  queueFair: flag,
  demote: rarely(flag),
  useValue: flag,
  value: rarely(bytes),
  invalidate: rarely(flag),
}
const unlock: Draws<Kind<SessionCall, 'unlock'>> = {
  kind: only('unlock'),
  call: uint,
  lock: uint,
  value: rarely(bytes),
  invalidate: rarely(flag),
  subtree: rarely(only('with')),
  force: rarely(flag),
  orphan: rarely(flag),
}
const ping: Draws<Kind<SessionCall, 'ping'>> = { kind: only('ping'), call: uint, sent: uint }

const completion: Draws<Kind<SessionEvent, 'completion'>> = {
  kind: only('completion'),
  call: uint,
  lock: uint,
  outcome: (random) => random.pick(['granted', 'granted', 'unlocked', 'unlocked', 'denied']),
  mode: (random) => (random.chance(1, 2) ? mode(random) : undefined),
  token: (random) => (random.chance(1, 2) ? token(random) : undefined),
  range: rarely(range),
  value: rarely(only({ bytes: new Uint8Array([1]), valid: true, sequence: 1 })),
  demoted: rarely(flag),
  alternate: rarely(flag),
  also: rarely(only([1, 2])),
  reason: rarely(text),
  code: rarely(only('quota')),
}
const blocking: Draws<Kind<SessionEvent, 'blocking'>> = { kind: only('blocking'), lock: uint, mode }
const pong: Draws<Kind<SessionEvent, 'pong'>> = {
  kind: only('pong'),
  call: uint,
  sent: uint,
  authorityMs: millis,
}

describe('calls', () =>
  describeFixedForms({
    forms: hotCalls,
    isItem: isSessionCall,
    draws: [request, convert, unlock, ping, { ...ping, timeoutMs: millis }],
  }))
describe('events', () =>
  describeFixedForms({
    forms: hotEvents,
    isItem: isSessionEvent,
    draws: [completion, blocking, pong, { ...pong, extendedMs: millis }],
  }))

const place = mostly([0n, 4_096n, 2n ** 63n - 1n], [2n ** 63n])
const anyRange = recordOf({
  start: place,
  end: (random) => (random.chance(1, 3) ? 2n ** 64n - 1n : place(random)),
})
const owned = { range: anyRange, anyOrder: mostly([true], [false]), alone: rarely(flag) }
describe('calls with ranges', () =>
  describeFixedForms({
    forms: hotCalls,
    isItem: isSessionCall,
    draws: [
      {
        ...request,
        ...owned,
        resource: only({ space: 'f', name: 'a' }),
        owner: mostly(['o'], ['', '\u0100']),
      },
      unlock,
    ],
  }))
describe('events with ranges', () =>
  describeFixedForms({
    forms: hotEvents,
    isItem: isSessionEvent,
    draws: [{ ...completion, range: anyRange }, blocking],
  }))

const label = mostly(['job', 'für', '\u{1f512}'.repeat(32), undefined], ['', 'x'.repeat(65)])
const timeoutMs = mostly([1, 0.5, 5_000, undefined], [0, -1, Number.NaN])
describe('calls with options', () =>
  describeFixedForms({
    forms: hotCalls,
    isItem: isSessionCall,
    draws: [{ ...request, resource: only({ space: 'f', name: 'a' }), label, timeoutMs }, unlock],
  }))
