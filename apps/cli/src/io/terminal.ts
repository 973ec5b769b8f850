import { visible, visibleJson } from '@holdfast/primitives/internal'
import pc from 'picocolors'
import { ENDLESS, type Screen, screenOf } from './screen.ts'

/** The output of a command: data on standard output, messages on standard error. */
export interface Terminal {
  /** Prints data, for people or (with `json`) for programs. */
  print(text: string): void
  /** Prints a progress message to standard error. With `json` it is one object per line. Only a list gives several lines. */
  tell(sentence: string | readonly string[], fields?: Readonly<Record<string, unknown>>): void
  readonly json: boolean
  /** True when messages go to a terminal, which may have colours and be redrawn. */
  readonly isLive: boolean
  readonly paint: Paint
  /** The current size of standard output. */
  readonly screen: Screen
  /** Writes to standard error, without a line break. */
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
  const isPainted = isLive || stdout.isTTY === true
  return {
    json,
    isLive: isLive && !json,
    paint: json ? pc.createColors(false) : paint,
    get screen() {
      return wide ? ENDLESS : screenOf(stdout, environment)
    },
    print: (text) => void stdout.write(`${safeOutput(text, isPainted)}\n`),
    tell(sentence, fields = {}) {
      const lines = [sentence].flat()
      const text = json
        ? toJson({ message: lines.join('\n'), ...fields })
        : lines.map((line) => safeOutput(line, isLive).replace(/[\n\t]/g, visible)).join('\n')
      stderr.write(`${text}\n`)
    },
    write: (text) => void stderr.write(safeOutput(text, isLive)),
  }
}

const LAYOUT = /([\n\t])/
/** Also the codes of `Paint`, and at the beginning those that clear the screen. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are the codes that the command itself writes
const LAYOUT_AND_PAINT = /([\n\t]|\x1b\[(?:[127]|2[27]|3[1-69])m|^\x1b\[H\x1b\[2J\x1b\[3J)/

/**
 * Escapes all terminal control sequences except the command's own. All output passes through here. Table
 * cells need `visible` first, for their width and line breaks.
 */
export function safeOutput(text: string, isPainted = false): string {
  const parts = text.split(isPainted ? LAYOUT_AND_PAINT : LAYOUT)
  return parts.map((part, at) => (at % 2 === 0 ? visible(part) : part)).join('')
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
  const json = JSON.stringify(
    value,
    (_, field: unknown) => {
      if (typeof field === 'bigint') return String(field)
      return field instanceof Uint8Array ? Buffer.from(field).toString('hex') : field
    },
    indent,
  )
  return json && visibleJson(json)
}
