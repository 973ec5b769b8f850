import { type Compared, writeHex, writeSubject } from '@holdfast/lock-engine/internal/script'
import type { Received } from './event-buffer.ts'
import type { Diagnostic, Output } from './output.ts'
import { isGone, type ShellState } from './shell-state.ts'

/** The shell's JSON output: one object per line, with the grammar's argument names as keys. */
export function createJsonOutput(print: (text: string) => void): Output {
  let lineNumber: number | undefined
  const emit = (event: string, fields: Readonly<Record<string, unknown>>): void => {
    const line = lineNumber === undefined ? {} : { line: lineNumber }
    print(JSON.stringify({ event, ...line, ...fields }, asPlain))
  }
  const diagnosticFields = ({ message, place, word }: Diagnostic): Record<string, unknown> => ({
    message,
    ...(place === undefined ? {} : { file: place.file, line: place.line }),
    ...(word === undefined ? {} : { word: word.text }),
  })
  return {
    step({ line }) {
      lineNumber = line
    },
    sent: (session, command, call) => emit('sent', { in: session, do: command, call }),
    // An event belongs to the call with its number, not to the line that runs.
    heard: (heard) => print(JSON.stringify(eventFields(heard), asPlain)),
    opened: (session, node, id) => emit('opened', { session, node, id }),
    trouble: (message) => emit('trouble', { message }),
    met: () => emit('met', {}),
    show: (world) => emit('show', stateFields(world)),
    help: (text) => emit('help', { text }),
    fault: (diagnostic) => emit('fault', diagnosticFields(diagnostic)),
    unmet: (diagnostic, compared) =>
      emit('unmet', {
        ...diagnosticFields(diagnostic),
        expected: pick(compared, 'expected'),
        heard: pick(compared, 'heard'),
      }),
  }
}

function eventFields({ of, outcome, event, said }: Received): Readonly<Record<string, unknown>> {
  const words = said.map(({ word: { word, kind }, value }) => [
    word,
    kind.toJson === undefined ? value : kind.toJson(value),
  ])
  return {
    event: 'heard',
    of: writeSubject(of),
    outcome,
    ...('call' in event ? { call: event.call } : {}),
    ...Object.fromEntries(words),
    ...(event.kind === 'report' ? { report: { status: event.status, locks: event.locks } } : {}),
  }
}

function pick(compared: readonly Compared[], side: 'expected' | 'heard'): Record<string, string> {
  return Object.fromEntries(
    compared.flatMap(({ word, [side]: text }) => (text === undefined ? [] : [[word, text]])),
  )
}

function stateFields({ sessions, locks, current }: ShellState): Readonly<Record<string, unknown>> {
  return {
    current: current?.label,
    sessions: [...sessions.values()].map(({ label, raw }) => ({
      session: label,
      node: raw.opened.node,
      id: raw.opened.session,
      state: raw.ended?.reason ?? 'open',
    })),
    locks: [...locks.values()]
      .filter((lock) => !isGone(lock))
      .map(({ label, session, pending, ...rest }) => ({
        ...rest,
        lock: label,
        session: session.label,
        waits: [...pending.values()].map(({ kind }) => kind),
      })),
  }
}

/** Writes bigints as decimal strings, and bytes as `hex:` with digits. */
function asPlain(_: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value)
  return value instanceof Uint8Array ? writeHex(value) : value
}
