import type { Writable } from 'node:stream'
import { showKey } from '@holdfast/lock-engine/internal'
import { visible, visibleJson } from '@holdfast/primitives/internal'
import type { NodeEvent } from '../options/events.ts'
import {
  isRecurring,
  type Level,
  type LogEvent,
  levelOf,
  levels,
  logMessageOf,
} from './log-messages.ts'
import { LogRateLimit } from './log-rate-limit.ts'

/** A log with one line per event, as text or JSON. */
export interface Log {
  /** Writes a line. `fields` are machine-readable; the message repeats the important ones. */
  write(level: Level, event: string, line: LogLine): void
  /** Writes an event of the node. */
  event(event: NodeEvent): void
}

export interface LogLine {
  readonly message: string
  readonly fields?: Readonly<Record<string, unknown>>
}

export interface LogOptions {
  readonly format: 'text' | 'json'
  /** The lowest level that is written. */
  readonly level: Level
  readonly node: string
  readonly stream: Writable
  /** The wall clock, used only for timestamps. */
  readonly now: () => Date
}

/** Maximum bytes buffered for a slow log consumer. */
const UNREAD_MAX = 2 ** 20

/**
 * Creates a log that drops lines when its stream is backed up or fails, so that logging never holds up locks.
 */
export function createLog({ format, level: lowest, node, stream, now }: LogOptions): Log {
  const isWanted = (level: Level): boolean => levels.indexOf(level) >= levels.indexOf(lowest)
  let dropped = 0
  stream.on('error', () => undefined)
  const put = (level: Level, event: string, { message, fields }: LogLine, lines = 1): void => {
    const time = now().toISOString()
    // Every line is escaped here, so messages need not escape user input.
    const line =
      format === 'json'
        ? visibleJson(toJson({ time, level, node, event, message, ...fields }))
        : visible(`${time} ${level.padEnd(5)} ${node} ${message}`)
    stream.write(`${line}\n`, (error) => {
      if (error) dropped += lines
    })
  }
  const write: Log['write'] = (level, event, line) => {
    if (!isWanted(level)) return
    if (stream.writableLength > UNREAD_MAX) {
      dropped += 1
      return
    }
    const count = dropped
    dropped = 0
    if (count > 0) {
      const message = `could not write ${count} lines of this log`
      put('warn', 'log-dropped', { message, fields: { count } }, count)
    }
    put(level, event, line)
  }
  const limit = new LogRateLimit((of, count) => {
    const message = `left out ${count} more lines of the event ${of} in the last minute`
    write('info', 'left-out', { message, fields: { of, count } })
  })
  return {
    write,
    event(event) {
      const inner = 'fact' in event ? event.fact : event
      const level = levelOf(inner)
      // The most frequent events are minor ones, and cost only this check.
      if (!isWanted(level)) return
      const fields = fieldsOf(inner)
      const message = logMessageOf(inner) ?? `${inner.kind}${toText(fields)}`
      if (limit.takes(inner.kind, message, isRecurring(inner)))
        write(level, inner.kind, { message, fields })
    },
  }
}

/**
 * The fields of an event, without `kind`. In the log `node` is the local node, so the event's `node` becomes
 * `peer`. Resource keys become readable names, and peer message payloads are omitted.
 */
function fieldsOf(event: LogEvent): Readonly<Record<string, unknown>> {
  const {
    kind: _,
    message: __,
    node: peer,
    key,
    ...fields
  }: Readonly<Record<string, unknown>> = {
    ...event,
  }
  return {
    ...(peer === undefined ? {} : { peer }),
    ...fields,
    ...(typeof key === 'string' ? { resource: showKey(key) } : {}),
  }
}

function toJson(value: unknown): string {
  return JSON.stringify(value, (_, field: unknown) =>
    typeof field === 'bigint' ? String(field) : field,
  )
}

function toText(fields: Readonly<Record<string, unknown>>): string {
  return Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => ` ${key}=${valueText(value)}`)
    .join('')
}

function valueText(value: unknown): string {
  if (typeof value === 'string') return /[\s"=]/.test(value) ? JSON.stringify(value) : value
  if (Array.isArray(value) && value.every((item) => typeof item === 'string'))
    return value.join(',')
  if (typeof value === 'number') return String(Math.round(value * 1_000) / 1_000)
  return toJson(value)
}
