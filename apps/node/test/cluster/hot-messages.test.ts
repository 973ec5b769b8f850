// @module-tag slow
import { isLockMessage } from '@holdfast/lock-engine'
import type { LockMessage } from '@holdfast/lock-engine/internal'
import type { Random } from '@holdfast/primitives/internal'
import {
  type Draw,
  type Draws,
  describeFixedForms,
  mostly,
  rarely,
} from '@holdfast/transport/internal/fixed-forms'
import { describe } from 'vitest'
import { hotMessages } from '../../src/gateway/hot-messages.ts'

type Kind<Name> = Extract<LockMessage, { readonly kind: Name }>

const uint = mostly([0, 1, 127, 128, 300, 2 ** 32 + 5, 2 ** 53 - 1], [-1, 0.5, 2 ** 53])
const mode = mostly(['NL', 'CR', 'CW', 'PR', 'PW', 'EX'], ['XX'])
const token = mostly([0n, 1n, (5n << 40n) + 7n, 2n ** 63n - 1n], [2n ** 63n, -1n])
const counter = mostly([0, 17, 2 ** 40 - 1], [2 ** 40])
const flags = mostly([0, 1, 12, 2 ** 19 - 1], [2 ** 19])
const key = mostly(
  ['\u0001s\u0001n', '\u0000\u0005inner', '\u0001\u00ff\u0002ab\u0001c'],
  ['', 'a'],
)
const flag: Draw = (random) => random.chance(1, 2)
const value: Draw = () => new Uint8Array([1, 2])
const range: Draw = () => ({ start: 1n, end: 2n })
const only =
  (word: unknown): Draw =>
  () =>
    word

const terms = {
  mode,
  flags,
  range: rarely(range),
  priority: rarely(uint),
  deadlockMs: rarely(uint),
  value: rarely(value),
}
const request: Omit<Draws<Kind<'request'>>, 'kind'> = {
  lock: uint,
  takenOver: uint,
  ask: uint,
  session: uint,
  sessionLock: uint,
  key,
  ...terms,
  owner: rarely(only('t1')),
  parent: rarely(uint),
  former: rarely(() => ({ holder: 1, lock: 2 })),
}
const lookups: Draws<Kind<'lookup'>> = { kind: only('lookup'), ...request }
const requests: Draws<Kind<'request'>> = { kind: only('request'), ...request }
const converts: Draws<Kind<'convert'>> = {
  kind: only('convert'),
  lock: uint,
  takenOver: uint,
  ask: uint,
  ...terms,
  call: rarely(uint),
}
const unlocks: Draws<Kind<'unlock'>> = {
  kind: only('unlock'),
  lock: uint,
  takenOver: uint,
  ask: uint,
  value: rarely(value),
  invalidate: flag,
  ended: rarely(flag),
}
const masters: Draws<Kind<'master-is'>> = {
  kind: only('master-is'),
  lock: uint,
  master: uint,
  takenOver: uint,
}
const appointments: Draws<Kind<'appointed'>> = { kind: only('appointed'), lock: uint, counter }
const grants: Draws<Kind<'granted'>> = {
  kind: only('granted'),
  lock: uint,
  ask: uint,
  mode,
  range: rarely(range),
  token: (random: Random) => (random.chance(1, 2) ? token(random) : undefined),
  value: rarely(value),
  valid: flag,
  sequence: uint,
  demoted: rarely(flag),
  alternate: rarely(flag),
  adopted: rarely(only({ owner: 't1' })),
  partner: rarely(only({ holder: 1, lock: 2 })),
  heldMs: rarely(uint),
  takenOver: uint,
}
const ends: Draws<Kind<'unlocked'>> = { kind: only('unlocked'), lock: uint, ask: uint }

describe('lock messages between nodes', () =>
  describeFixedForms({
    forms: hotMessages,
    isItem: (item) => isLockMessage(item) || Object(item).kind?.startsWith('reclaim') === true,
    draws: [lookups, requests, converts, unlocks, masters, appointments, grants, ends],
  }))

/** The engine checks these messages again, so the forms only have to keep each field. */
describe('reclaims between nodes', () => {
  const number = mostly([0, 1, 300, 2 ** 40], [0.5])
  const some =
    (draws: Record<string, Draw>): Draw =>
    (random) =>
      Object.fromEntries(
        Object.entries(draws)
          .map(([name, draw]) => [name, draw(random)])
          .filter(([, field]) => field !== undefined),
      )
  const half =
    (draw: Draw): Draw =>
    (random) =>
      random.chance(1, 2) ? draw(random) : undefined
  const named = { lock: number, takenOver: number }
  const grant = { token: half(only(5n << 40n)), range: rarely(range) }
  const record = some({
    kind: only('lock'),
    key: only('\u0001s\u0001n'),
    ...named,
    ask: number,
    session: number,
    sessionLock: number,
    flags: only(12),
    granted: only('PR'),
    heldMs: number,
    known: number,
    ...grant,
    route: some({ id: only('3f9a61c2'), number }),
  })
  describeFixedForms({
    forms: hotMessages,
    isItem: () => true,
    draws: [
      { kind: only('reclaim'), record, takenOver: half(number), isRefuted: rarely(flag) },
      { kind: only('reclaim-at'), ...named, master: number },
      {
        kind: only('reclaimed'),
        ...named,
        order: rarely(number),
        held: some({ mode: only('EX'), valid: flag, sequence: number, ...grant }),
      },
    ],
  })
})
