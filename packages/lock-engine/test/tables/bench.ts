/** One resource, `r`, for tables of calls, with places for its master and for the calling session. */
import type { NodeId } from '@holdfast/primitives'
import type { LockCall, LockMode } from '../../src/model/messages.ts'
import {
  bytesOf,
  type Completion,
  type Held,
  type Session,
  textOf,
  type Words,
  World,
} from '../harness/world.ts'

export interface Place {
  readonly where: string
  /** Where a lock in NL came first and made its node the master. */
  readonly anchor: NodeId
  /** Where the locks of the table are. */
  readonly home: NodeId
  /** Where the locks beside them are. */
  readonly beside: NodeId
}

export const atTheMaster: Place = { where: 'at the master', anchor: 1, home: 1, beside: 2 }
export const awayFromIt: Place = { where: 'away from the master', anchor: 1, home: 2, beside: 1 }
/** The anchor is on a node of its own, which `takeOver` kills. */
export const takenOver: Place = { where: 'after a takeover', anchor: 3, home: 2, beside: 1 }

export type RequestFlags = Partial<
  Omit<Extract<LockCall, { kind: 'request' }>, 'kind' | 'call' | 'lock' | 'mode'>
>
export type ConvertFlags = Partial<
  Omit<Extract<LockCall, { kind: 'convert' }>, 'kind' | 'call' | 'lock' | 'mode'>
>
export type UnlockFlags = Partial<
  Omit<Extract<LockCall, { kind: 'unlock' }>, 'kind' | 'call' | 'lock'>
>

export class Bench {
  readonly world = new World({ nodes: 3, isRefereed: true })
  readonly place: Place
  /** A lock in NL on `r`: it keeps the value, and reads it. */
  readonly anchor: Held

  constructor(place: Place = awayFromIt) {
    this.place = place
    this.anchor = this.request('NL', {}, this.open(place.anchor))
  }

  /** A session: each of those that are to conflict needs one of its own. */
  open(node: NodeId): Session {
    return this.world.session(node)
  }

  /** The node of the anchor dies, if it has nothing else to do. */
  takeOver(): void {
    const { anchor, home, beside } = this.place
    if (anchor !== home && anchor !== beside) this.world.kill(anchor)
  }

  /** By a new session at home, and with all that follows from it. */
  request(mode: LockMode, flags: RequestFlags = {}, session = this.open(this.place.home)): Held {
    const lock = this.world.newLock(session)
    this.give(session, requestWords(lock, mode, flags))
    return lock
  }

  requestBeside(mode: LockMode, flags: RequestFlags = {}): Held {
    return this.request(mode, flags, this.open(this.place.beside))
  }

  convert(lock: Held, mode: LockMode, flags: ConvertFlags = {}): Completion | undefined {
    return this.give(lock.session, convertWords(lock, mode, flags))
  }

  unlock({ session, number }: Held, flags: UnlockFlags = {}): Completion | undefined {
    return this.give(session, { kind: 'unlock', lock: number, ...flags })
  }

  /** How the call ended, when all messages have been delivered; nothing while it is pending. */
  give(session: Session, words: Words): Completion | undefined {
    const call = this.world.call(session, words)
    this.world.settle()
    return session.completions.get(call)
  }

  /** A value of its resource, in words, as its anchor reads it. */
  valueNow(): string {
    return valueInWords(this.convert(this.anchor, 'NL', { useValue: true }))
  }

  /** Makes the value block "before", valid, with sequence 1. */
  writeBefore(): void {
    this.unlock(this.request('EX'), { value: bytesOf('before') })
  }
}

export function requestWords(lock: Held, mode: LockMode, flags: RequestFlags): Words {
  const asked = { resource, noQueue: false, useValue: false, notify: false, ...flags }
  return { kind: 'request', lock: lock.number, mode, ...asked }
}

export function convertWords(lock: Held, mode: LockMode, flags: ConvertFlags): Words {
  const asked = { noQueue: false, queueFair: false, useValue: false, ...flags }
  return { kind: 'convert', lock: lock.number, mode, ...asked }
}

export const resource = { space: 'test', name: 'r' }

export function range(start: number, end: number): { range: { start: bigint; end: bigint } } {
  return { range: { start: BigInt(start), end: BigInt(end) } }
}

/** The outcome of a call and what is held after it. */
export function inWords(end: Completion | undefined): string {
  if (end === undefined) return 'pending'
  return [end.outcome, end.mode].filter((word) => word !== undefined).join(' ')
}

/** `before #1`, `before #2, not valid`; `untold` for who did not use it. */
export function valueInWords(end: Completion | undefined): string {
  const value = end?.value
  if (value === undefined) return 'untold'
  return `${textOf(value.bytes)} #${value.sequence}${value.valid ? '' : ', not valid'}`
}
