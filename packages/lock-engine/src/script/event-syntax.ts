/** The text syntax of session events, in which the shell prints them and scripts expect them. */
import type { EngineEvent, Outcome } from '../model/messages.ts'
import { attributeFields } from './call-syntax.ts'
import { formatReason } from './format-reason.ts'
import { type Fields, named, type Word, wordsOf } from './parameter.ts'
import {
  bigKind,
  listKind,
  lockKind,
  modeKind,
  nameKind,
  oneOf,
  rangeKind,
  switchKind,
  textKind,
  valueKind,
  wholeKind,
} from './value-types.ts'

type EventKind = Exclude<EngineEvent['kind'], 'report' | 'queued'>

/** The fields that tell which lock or call an event is about, and its outcome. */
type Address = 'kind' | 'call' | 'lock' | 'outcome'
type FieldsOf<Name extends EventKind> = Omit<
  Extract<EngineEvent, { kind: Name }>,
  Address | 'noted' | 'cycle'
>

/** A field that is printed as selected projections of its value. */
export interface Sides<Value> {
  readonly sides: readonly {
    readonly word: Word<unknown>
    /** Extracts the projection to print. */
    of(value: Value): unknown
  }[]
}

/** The syntax of every field of an event. */
export type EventFields<Shape> = {
  readonly [Field in keyof Shape]-?: Fields<Shape>[Field] | Sides<NonNullable<Shape[Field]>>
}

type AnyEventFields = Readonly<Record<string, Word<unknown> | AnyGroup | Sides<never>>>
interface AnyGroup {
  readonly fields: AnyEventFields
}

/** The syntax of one kind of event. */
export interface EventWords {
  /** Whether the event is about a lock or about a session. */
  readonly of: 'lock' | 'session'
  /** The possible outcomes. */
  readonly outcomes: readonly string[]
  readonly fields: AnyEventFields
  /** True when the event answers no call, so that it may come before or after an answer. */
  readonly isCallback?: true
}

/** The syntax of each event, by `kind`. */
export type EventTable = Readonly<Record<string, EventWords>>

/** A string parameter. */
export const textWord = (word: string, about: string): Word<string> => ({
  word,
  kind: textKind('TEXT', 'a text'),
  about,
})
/** An integer parameter. */
export const numberWord = (word: string, about: string): Word<number> => ({
  word,
  kind: wholeKind('N'),
  about,
})
/** A boolean flag. */
export const switchWord = (word: string, about: string): Word<boolean> => ({
  word,
  kind: switchKind,
  about,
})
const numbers = (word: string, about: string): Word<readonly number[]> => ({
  word,
  kind: listKind(wholeKind('N')),
  about,
})

const reasonWord: Word<string> = named(
  'reason',
  { ...textKind('TEXT', 'a text'), write: formatReason },
  'the reason; `expect` needs only a part of it',
)
const modeWord = { word: 'mode', kind: modeKind }

const completion: EventFields<FieldsOf<'completion'>> = {
  mode: { ...modeWord, about: 'the mode that the lock has after the call' },
  token: named('token', bigKind, 'the fencing token of a grant that can write'),
  range: named('range', rangeKind, 'the part of the resource that the lock has'),
  value: {
    isOptional: true,
    fields: {
      bytes: named('value', valueKind, 'the value block'),
      valid: switchWord('valid', 'whether the value is valid'),
      sequence: numberWord('sequence', 'how often the value was written or marked as not valid'),
    },
  },
  demoted: switchWord('demoted', 'during the conversion the lock went down to NL'),
  alternate: switchWord('alternate', 'granted in the alternate mode'),
  also: named('also', listKind(lockKind), 'other locks that ended with the call'),
  reason: reasonWord,
  code: named(
    'code',
    oneOf('quota|children|leaving|changed', {
      quota: true,
      children: true,
      leaving: true,
      changed: true,
    }),
    'the kind of the refusal',
  ),
}

const recovery: EventFields<FieldsOf<'recovery'>> = {
  space: named('space', nameKind('SPACE'), 'the lockspace'),
  phase: named(
    'phase',
    oneOf('stopped|lost|resumed', { stopped: true, lost: true, resumed: true }),
    'the phase of the recovery',
  ),
  epoch: numberWord('epoch', 'the number of the view'),
  members: numbers('members', 'the small numbers of the members'),
  lost: numbers('lost', 'the small numbers of the members that failed'),
}

const space: EventFields<FieldsOf<'space'>> = {
  space: recovery.space,
  attributes: { isOptional: true, fields: attributeFields },
}

const outcomes: Readonly<Record<Outcome, true>> = {
  granted: true,
  denied: true,
  deadlock: true,
  cancelled: true,
  'timed-out': true,
  unlocked: true,
  lost: true,
  unknown: true,
  'nothing-to-cancel': true,
  'not-found': true,
  refused: true,
}

/** The syntax of the engine's events. An event without an entry fails to compile. */
export const eventTable: Readonly<Record<EventKind, EventWords>> = {
  completion: { of: 'lock', outcomes: Object.keys(outcomes), fields: completion },
  blocking: {
    of: 'lock',
    outcomes: ['blocking'],
    fields: {
      mode: { ...modeWord, about: 'the mode that another lock waits for' },
      range: named('range', rangeKind, 'the part that it waits for, unless that is everything'),
    },
    isCallback: true,
  },
  lost: { of: 'lock', outcomes: ['lost'], fields: {} },
  purged: {
    of: 'session',
    outcomes: ['purged'],
    fields: { count: numberWord('count', 'the number of orphans') },
  },
  space: { of: 'session', outcomes: ['opened', 'left'], fields: space },
  refused: {
    of: 'session',
    outcomes: ['refused'],
    fields: { reason: reasonWord, code: completion.code },
  },
  recovery: { of: 'session', outcomes: ['recovery'], fields: recovery, isCallback: true },
}

/** The parameters that `expect` accepts for an event. */
export function wordsOfEvent({ fields }: EventWords): readonly Word<unknown>[] {
  return Object.values(fields).flatMap((field) => {
    if ('sides' in field) return field.sides.map(({ word }) => word)
    return wordsOf({ field } as Parameters<typeof wordsOf>[0])
  })
}

/** A field of an event: its parameter definition and its value. */
export interface EventValue {
  readonly word: Word<unknown>
  readonly value: unknown
}

export function valuesIn(fields: AnyEventFields, event: object): readonly EventValue[] {
  const values = event as Readonly<Record<string, unknown>>
  return Object.entries(fields).flatMap(([name, field]) => {
    const value = values[name]
    if (value === undefined) return []
    if ('fields' in field) return valuesIn(field.fields, value as object)
    if (!('sides' in field)) return [{ word: field, value }]
    return field.sides
      .map(({ word, of }) => ({ word, value: of(value as never) }))
      .filter(({ value: seen }) => seen !== undefined)
  })
}
