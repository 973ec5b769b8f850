/** The options of a random life, and its result. */
import type { Completion } from '../harness/world.ts'
import type { Kind } from './calls.ts'
import type { KnownLock } from './known-lock.ts'

export interface LifeOptions {
  readonly seed: string
  readonly steps: number
  readonly nodes: number
  readonly resources: number
  /** Beyond modes, values and views. */
  readonly kinds?: readonly Kind[]
  /** Each transfer record is given twice, which must change nothing. */
  readonly repeats?: boolean
  /** Messages arrive more quickly than calls are made. */
  readonly calm?: boolean
  /** Now and then several views pass before the transfers of the first one arrive. */
  readonly restless?: boolean
  /** Most messages arrive at once, but a few links deliver nothing over many views. */
  readonly slowLinks?: boolean
  /** With `slowLinks`: more links are slow, they deliver single messages, and views are rare. */
  readonly jammed?: boolean
  /** How long masters keep resources without locks, ms; 50 unless given. */
  readonly idleMs?: number
  /** Pieces of long work that an engine does in one turn. Default: all of it. */
  readonly portion?: number
  /** The limit of locks on a node. With a low one, idle names crowd the node and go at once. */
  readonly locksMax?: number
  /** The trace tells every message that is delivered. */
  readonly tellsAll?: boolean
}

export interface Life {
  readonly fault: string | undefined
  /** The steps so far, newest last. */
  readonly trace: readonly string[]
  readonly marks: ReadonlyMap<string, number>
}

export function stepsOf({ steps }: LifeOptions): readonly number[] {
  return Array.from({ length: steps }, (_, index) => index)
}

/** The fault without what differs from life to life. */
export function kindOf(fault: string | undefined): string | undefined {
  return fault?.replace(/[0-9]+/g, '').replace(/[NCPE][LRWX] of|[{:].*/gs, '')
}

export function inWords(value: unknown): string {
  return JSON.stringify(value, (_key, inner) => {
    if (typeof inner === 'bigint') return String(inner)
    return inner instanceof Uint8Array ? new TextDecoder().decode(inner) : inner
  })
}

/** What a completion counts as, among the things that must happen often enough. */
export function* marksOf(event: Completion, known: KnownLock | undefined): Generator<string, void> {
  const isAdoption = known?.pending?.call === event.call && known.pending.kind === 'adopt'
  yield isAdoption ? `adoption ${event.outcome}` : event.outcome
  if (event.demoted === true) yield 'demoted'
  if (event.alternate === true) yield 'alternate'
  if (event.also !== undefined && event.also.length > 0) yield `also ${event.outcome}`
  if (event.range !== undefined && event.outcome === 'granted') yield 'granted a range'
}
