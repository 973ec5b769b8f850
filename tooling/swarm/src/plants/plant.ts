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
  /** The same rule where it is kept a second time: the bug is to forget it in all places. */
  readonly also?: readonly Edit[]
  readonly note: string
  /** The hand-written script that hits it, where chance alone takes too long. */
  readonly schedule?: string
  /** A seed that finds a rare bug. The hunt tries it first, and then searches as for every other bug. */
  readonly seed?: number
  /** True for a bug in the client library, which only worlds with programs run. */
  readonly programs?: true
}

/** A bug that is planted on purpose, with the part of Holdfast that it is in. */
export interface Plant extends Bug {
  readonly group: string
}
