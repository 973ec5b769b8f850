/** The boolean options of a call as a bit mask, as used in the tables and in messages between nodes. */
import type { EngineCall } from './messages.ts'

type FlagOf<Call> = Call extends unknown
  ? {
      [Field in keyof Call]-?: NonNullable<Call[Field]> extends boolean ? Field : never
    }[keyof Call]
  : never

/** Every boolean of a request, an adoption or a conversion. */
export type FlagName = FlagOf<Extract<EngineCall, { kind: 'request' | 'adopt' | 'convert' }>>

const ofCalls: Readonly<Record<FlagName, number>> = {
  noQueue: 1 << 0,
  queueFair: 1 << 1,
  useValue: 1 << 2,
  notify: 1 << 3,
  tellHolders: 1 << 4,
  atHead: 1 << 5,
  anyOrder: 1 << 6,
  alternatePR: 1 << 7,
  alternateCW: 1 << 8,
  noDeadlockWait: 1 << 9,
  noDeadlockBlock: 1 << 10,
  persistent: 1 << 11,
  expedite: 1 << 12,
  demote: 1 << 13,
  invalidate: 1 << 14,
  masterHere: 1 << 15,
  alone: 1 << 16,
  keep: 1 << 17,
}

/**
 * All flags. `adopt` marks the call of that name, `hashed` comes from the lockspace, and `routed` marks the
 * request of a session that can fail over. Bit 20 was used in protocol version 1.
 */
export const flag: Readonly<Record<FlagName | 'adopt' | 'hashed' | 'routed', number>> = {
  ...ofCalls,
  adopt: 1 << 18,
  hashed: 1 << 19,

  routed: 1 << 21,
}

/** The largest possible bit mask. */
export const flagsMax: number = (1 << 22) - 1

/** The flags that stay with a lock from call to call. */
export const traits: number =
  flag.notify | flag.noDeadlockBlock | flag.persistent | flag.alone | flag.keep

/** The flags that a call may set. `adopt`, `hashed` and `routed` are not among them. */
const named: ReadonlyMap<string, number> = new Map(Object.entries(ofCalls))

/** Collects the flags of a call. Walks its few fields, because that is quicker than a test of each flag. */
export function flagsOf(call: Readonly<Record<string, unknown>>): number {
  let bits = 0
  for (const name in call) {
    if (call[name] === true) bits |= named.get(name) ?? 0
  }
  return bits
}

export function has(bits: number, wanted: number): boolean {
  return (bits & wanted) !== 0
}
