import type { Compared } from '@holdfast/lock-engine/internal/script'
import type { Received } from './event-buffer.ts'
import type { ShellState } from './shell-state.ts'

/** The location of a script line: `file:12`. Absent for interactive input. */
export interface SourceLocation {
  readonly file: string
  readonly line: number
  readonly text: string
}

/** An error, with its location and the offending argument. */
export interface Diagnostic {
  readonly message: string
  readonly place?: SourceLocation
  readonly word?: { readonly text: string; readonly at?: number }
  /** The line as it was typed. */
  readonly text: string
}

/** The output of the shell: lines for people, or objects for programs. */
export interface Output {
  /** A line of a script is about to run. */
  step(place: SourceLocation): void
  /** A call was sent. Its answers have the same number. */
  sent(session: string, command: string, call: number): void
  heard(heard: Received): void
  opened(session: string, node: string, id: string): void
  /** The node of a new session cannot grant locks. The message has the reason and the remedy. */
  trouble(sentence: string): void
  /** A `wait` or `expect` has succeeded. */
  met(): void
  show(world: ShellState): void
  help(text: string): void
  fault(diagnostic: Diagnostic): void
  unmet(diagnostic: Diagnostic, compared: readonly Compared[]): void
}
