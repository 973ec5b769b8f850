import {
  clearScreenDown,
  createInterface,
  cursorTo,
  type Interface,
  moveCursor,
} from 'node:readline'
import { Fault } from '@holdfast/lock-engine/internal/script'
import type { Paint } from '../io/terminal.ts'
import { completeLine } from './complete.ts'
import { HISTORY_MAX, type History } from './history.ts'
import { readLine } from './json-line.ts'
import { Unmet } from './listen.ts'
import type { Diagnostic, Output } from './output.ts'
import type { Shell } from './shell.ts'

export interface InteractiveOptions {
  readonly input: NodeJS.ReadStream
  readonly screen: NodeJS.WriteStream
  readonly paint: Paint
  readonly history: History
  /** Creates the shell. `print` shows text above the line that is being typed. */
  readonly start: (print: (text: string) => void) => { shell: Shell; output: Output }
}

/** Reads lines from a terminal until `quit` or Ctrl-D. */
export async function runInteractive(options: InteractiveOptions): Promise<void> {
  const { input, screen, history, start } = options
  const reader = createInterface({
    input,
    output: screen,
    completer: (line: string) => completeLine(line, shell.world.names(shell.world.current)),
    history: await history.load(),
    historySize: HISTORY_MAX,
    removeHistoryDuplicates: true,
  })
  const { shell, output } = start((text) => printAbove(text, reader, screen))
  await new Repl(options, { reader, shell, output }).ended
}

interface Parts {
  readonly reader: Interface
  readonly shell: Shell
  readonly output: Output
}

/** Runs one line after the other. Lines that are typed meanwhile wait. */
class Repl {
  readonly #options: InteractiveOptions
  readonly #parts: Parts
  readonly ended: Promise<void>
  #turn: Promise<void> = Promise.resolve()
  /** Aborts the running line; `undefined` while none runs. */
  #running: AbortController | undefined
  #isOver = false

  constructor(options: InteractiveOptions, parts: Parts) {
    this.#options = options
    this.#parts = parts
    const { reader, shell } = parts
    reader.on('line', (line) => {
      this.#turn = this.#turn.then(() => this.#take(line))
    })
    reader.on('SIGINT', () => this.#interrupt())
    this.ended = new Promise((resolve) => {
      reader.once('close', () => {
        this.#isOver = true
        this.#leaveLine()
        this.#running?.abort()
        shell.close()
        resolve()
      })
    })
    options.screen.write('A lock shell. `help` tells what it knows; Ctrl-D ends it.\n')
    this.#prompt()
  }

  async #take(text: string): Promise<void> {
    if (this.#isOver) return
    if (text.trim() !== '') await this.#options.history.add(text)
    this.#running = new AbortController()
    // The prompt shows that a line waits.
    this.#parts.reader.setPrompt('... ')
    this.#parts.reader.prompt(true)
    try {
      const line = readLine(text)
      const next =
        line === undefined ? 'on' : await this.#parts.shell.run(line, this.#running.signal)
      if (next === 'quit') this.#parts.reader.close()
    } catch (error) {
      this.#reportError(error, text)
    }
    this.#running = undefined
    this.#prompt()
  }

  #reportError(error: unknown, text: string): void {
    const { output } = this.#parts
    if (error instanceof Unmet) {
      output.unmet({ message: error.message, text }, error.compared)
    } else if (Fault.is(error)) {
      output.fault(diagnosticOf(error, text))
    } else if (this.#running?.signal.aborted === true) {
      output.fault({ message: 'interrupted', text })
    } else {
      throw error
    }
  }

  /** Lets the next output begin at the start of a line. After `quit` it replaces the prompt. */
  #leaveLine(): void {
    const { screen } = this.#options
    if (this.#running === undefined) {
      screen.write('\n')
      return
    }
    cursorTo(screen, 0)
    clearScreenDown(screen)
  }

  #prompt(): void {
    if (this.#isOver) return
    const { reader, shell } = this.#parts
    const session = shell.world.current?.label ?? ''
    reader.setPrompt(this.#options.paint.bold(`holdfast${session === '' ? '' : ` ${session}`}> `))
    reader.prompt(true)
  }

  #interrupt(): void {
    const { reader } = this.#parts
    if (this.#running !== undefined) {
      this.#running.abort()
      return
    }
    if (reader.line === '') {
      printAbove('`quit` or Ctrl-D ends the shell.', reader, this.#options.screen)
      return
    }
    reader.write(null, { ctrl: true, name: 'e' })
    reader.write(null, { ctrl: true, name: 'u' })
  }
}

function diagnosticOf({ message, word }: Fault, text: string): Diagnostic {
  return { message, text, ...(word === undefined ? {} : { word }) }
}

/** Writes text in place of the line that is being typed, and draws that line again below. */
function printAbove(text: string, reader: Interface, screen: NodeJS.WriteStream): void {
  const { rows } = reader.getCursorPos()
  if (rows > 0) moveCursor(screen, 0, -rows)
  cursorTo(screen, 0)
  clearScreenDown(screen)
  screen.write(`${text}\n`)
  // `prevRows` is how far readline moves up before it redraws. The cursor is already in position.
  Object.assign(reader, { prevRows: 0 })
  reader.prompt(true)
}
