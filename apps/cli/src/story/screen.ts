import { stripVTControlCharacters } from 'node:util'
import type { Paint } from '../io/terminal.ts'

/** The demo's output. On a terminal, a live status line stays at the bottom. */
export interface Screen {
  readonly paint: Paint
  /** Prints a heading. */
  scene(title: string): void
  /** Prints an event. */
  say(sentence: string): void
  good(sentence: string): void
  bad(sentence: string): void
  /** Sets the source of the live line. On a terminal it is called a few times a second, and elsewhere never. */
  watch(line: (columns: number) => string): void
  /** Removes the live line. */
  close(): void
}

export interface ScreenOptions {
  readonly stream: NodeJS.WriteStream
  readonly paint: Paint
  readonly isLive: boolean
  /** The time since the beginning of the story, in milliseconds. */
  readonly elapsed: () => number
}

const REDRAW_MS = 120
const CLEAR_LINE = '\r\u001b[2K'

export function createScreen({ stream, paint, isLive, elapsed }: ScreenOptions): Screen {
  let liveLine: ((columns: number) => string) | undefined
  let drawn = false

  const clear = (): void => {
    if (drawn) stream.write(CLEAR_LINE)
    drawn = false
  }
  const draw = (): void => {
    if (liveLine === undefined) return
    const columns = stream.columns || 80
    stream.write(`${CLEAR_LINE}${cut(liveLine(columns), columns)}`)
    drawn = true
  }
  const line = (text: string): void => {
    clear()
    stream.write(`${text}\n`)
    if (isLive) draw()
  }
  const timer = isLive ? setInterval(draw, REDRAW_MS).unref() : undefined
  const stamp = (): string => paint.dim(`${(elapsed() / 1_000).toFixed(1).padStart(6)} s`)

  return {
    paint,
    scene: (title) => line(`\n${paint.bold(title)}`),
    say: (sentence) => line(`${stamp()}  ${sentence}`),
    good: (sentence) => line(`${stamp()}  ${paint.green('✓')} ${sentence}`),
    bad: (sentence) => line(`${stamp()}  ${paint.red('✗')} ${sentence}`),
    watch(given) {
      liveLine = given
      if (isLive) draw()
    },
    close() {
      clearInterval(timer)
      clear()
      liveLine = undefined
    },
  }
}

/** A line that wraps could not be drawn again in place. A line that is cut loses its colours. */
function cut(line: string, columns: number): string {
  const plain = stripVTControlCharacters(line)
  return plain.length < columns ? line : plain.slice(0, columns - 1)
}
