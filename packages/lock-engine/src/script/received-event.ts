/** Prepares the events that a script's sessions receive for printing and matching. */
import { type EventTable, type EventValue, type EventWords, valuesIn } from './event-syntax.ts'
import type { Names } from './names.ts'
import { quoted } from './tokenizer.ts'
import { type Kind, oneOf } from './value-types.ts'

/** The lock or the session that an event is about, by its name in the script. */
export type Subject = { readonly lock: string } | { readonly session: string }

/** The form of a subject: the name of a lock, or the name of a session and a colon. */
export const subjectKind: Kind<Subject> = {
  form: 'LOCK',
  hint: 'the name of a lock, or of a session with a colon: `a:`',
  read(text, names) {
    if (text.endsWith(':')) return { session: names.session(text.slice(0, -1)) }
    names.anyLock(text)
    return { lock: text }
  },
  write: writeSubject,
  choices: ({ locks, sessions }) => [...locks, ...sessions.map((name) => `${name}:`)],
}

/** A lock by its name, or a session by its name and a colon. */
export function writeSubject(subject: Subject): string {
  return 'lock' in subject ? subject.lock : `${subject.session}:`
}

/** An event that a session has received. */
export interface Heard<Event = object> {
  readonly of: Subject
  readonly outcome: string
  /** The stream within which the event is ordered: one for replies, and one per kind of callback. */
  readonly stream: string
  readonly event: Event
  readonly said: readonly EventValue[]
  /** The names of locks at the time of the event. */
  readonly names: Names
}

interface AnyEvent {
  readonly kind: string
  readonly outcome?: string
}

/**
 * Annotates a received event with its printable fields. Throws `TypeError` for an event that is not in the
 * table.
 */
export function hear<Event extends AnyEvent>(
  heard: Pick<Heard<Event>, 'of' | 'event' | 'names'>,
  table: EventTable,
): Heard<Event> {
  const { event } = heard
  const words = table[event.kind]
  if (words === undefined) throw new TypeError(`there are no words for ${event.kind}`)
  const outcome = event.outcome ?? event.kind
  return {
    ...heard,
    outcome,
    stream: streamOf(outcome, words),
    said: valuesIn(words.fields, event),
  }
}

/** The stream of an outcome: `answers`, or one of its own for each kind of callback. */
export function streamOf(outcome: string, { isCallback }: EventWords): string {
  return isCallback === true ? outcome : 'answers'
}

/** Returns the event that has this outcome; `undefined` when no event of the subject has it. */
export function carrierOf(
  outcome: string,
  subject: Subject,
  table: EventTable,
): EventWords | undefined {
  const of = 'lock' in subject ? 'lock' : 'session'
  return Object.values(table).find((words) => words.of === of && words.outcomes.includes(outcome))
}

/** The value type that accepts the outcomes of these events. */
export function outcomeKind(table: EventTable): Kind<string> {
  const all = [...new Set(Object.values(table).flatMap(({ outcomes }) => outcomes))]
  return oneOf('OUTCOME', Object.fromEntries(all.map((word) => [word, true])))
}

/** Formats an event in the syntax of `expect`: `x granted mode=EX token=12`. */
export function writeHeard({ of, outcome, said, names }: Heard): string {
  const words = said.map(({ word, value }) => {
    const text = word.kind.write(value, names)
    return word.kind.form === '' && text === 'yes' ? word.word : `${word.word}=${quoted(text)}`
  })
  return [writeSubject(of), outcome, ...words].join(' ')
}
