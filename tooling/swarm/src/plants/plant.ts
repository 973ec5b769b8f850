export interface Edit {
  /** From the root of the repository. */
  readonly file: string
  /** Occurs exactly once in the file. */
  readonly find: string
  readonly replace: string
}

/** A bug as a textual change of one source file. */
export interface Bug extends Edit {
  readonly name: string
  /** Edits of other code that enforces the same rule: the bug has to remove it everywhere. */
  readonly also?: readonly Edit[]
  readonly note: string
  /** The scripted schedule that triggers the bug, where random faults take too long. */
  readonly schedule?: string
  /** A seed that finds a rare bug. It is tried first, before the usual search. */
  readonly seed?: number
  /** True for a bug in the client library, which only worlds with programs run. */
  readonly programs?: true
}

/** A bug that is planted on purpose, with the part of Holdfast that it is in. */
export interface Plant extends Bug {
  readonly group: string
}
