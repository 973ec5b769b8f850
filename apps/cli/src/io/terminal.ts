import pc from 'picocolors'
import { ENDLESS, type Screen, screenOf } from './screen.ts'

/** The output of a command: data on standard output, messages on standard error. */
export interface Terminal {
  /** Prints data, for people or (with `json`) for programs. */
  print(text: string): void
  /** Prints a message on the progress. With `json` it is one object in a line. */
  tell(sentence: string, fields?: Readonly<Record<string, unknown>>): void
  readonly json: boolean
  /** True when messages go to a terminal, which may have colours and be redrawn. */
  readonly isLive: boolean
  readonly paint: Paint
  /** The room for data at this moment. */
  readonly screen: Screen
  /** Writes text to the stream of the messages as it is. */
  write(text: string): void
}

export type Paint = Pick<
  ReturnType<typeof pc.createColors>,
  'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'blue' | 'magenta' | 'cyan' | 'inverse'
>

export interface TerminalOptions {
  readonly json: boolean
  readonly wide: boolean
  readonly stdout: NodeJS.WriteStream
  readonly stderr: NodeJS.WriteStream
  readonly environment: Readonly<Record<string, string | undefined>>
}

export function createTerminal(options: TerminalOptions): Terminal {
  const { json, wide, stdout, stderr, environment } = options
  const { isLive, paint } = paintFor(stderr, environment)
  return {
    json,
    isLive: isLive && !json,
    paint: json ? pc.createColors(false) : paint,
    get screen() {
      return wide ? ENDLESS : screenOf(stdout, environment)
    },
    print: (text) => void stdout.write(`${text}\n`),
    tell(sentence, fields = {}) {
      stderr.write(json ? `${toJson({ message: sentence, ...fields })}\n` : `${sentence}\n`)
    },
    write: (text) => void stderr.write(text),
  }
}

/** The colours for a stream. Only a terminal gets them, and `NO_COLOR` switches them off. */
export function paintFor(
  stream: NodeJS.WriteStream,
  environment: TerminalOptions['environment'],
): { readonly paint: Paint; readonly isLive: boolean } {
  const isLive = stream.isTTY === true && environment['TERM'] !== 'dumb'
  const noColor = (environment['NO_COLOR'] ?? '') !== ''
  return { isLive, paint: pc.createColors(isLive && !noColor) }
}

/**
 * JSON with tokens as decimal text, because its numbers could not hold them, and with bytes as hexadecimal
 * text.
 */
export function toJson(value: unknown, indent?: number): string {
  return JSON.stringify(
    value,
    (_, field: unknown) => {
      if (typeof field === 'bigint') return String(field)
      return field instanceof Uint8Array ? Buffer.from(field).toString('hex') : field
    },
    indent,
  )
}
