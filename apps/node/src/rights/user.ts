/** A user of the access file, and the lockspaces in which that user may lock or read. */
import { nameOfText } from '@holdfast/session'

/** A user as the access file has it. */
export interface UserEntry {
  readonly name: string
  readonly tokens: readonly string[]
  /** The lockspaces for lock calls and queries. `*` stands for any characters. */
  readonly lock?: readonly string[] | undefined
  /** The lockspaces for queries only. */
  readonly read?: readonly string[] | undefined
  readonly admin?: boolean | undefined
  /** How many sessions and locks the user may have at each node. */
  readonly quota?:
    | { readonly sessions?: number | undefined; readonly locks?: number | undefined }
    | undefined
}

export class User {
  readonly name: string
  readonly isAdmin: boolean
  readonly readsAll: boolean
  readonly sessionsMax: number
  readonly locksMax: number
  readonly #lock: readonly Pattern[]
  readonly #read: readonly Pattern[]
  /** Most requests name the same lockspace as the one before. */
  #lastAllowed: string | undefined

  constructor({ name, lock = [], read = [], admin = false, quota }: Omit<UserEntry, 'tokens'>) {
    this.name = name
    this.isAdmin = admin
    this.sessionsMax = quota?.sessions ?? Number.POSITIVE_INFINITY
    this.locksMax = quota?.locks ?? Number.POSITIVE_INFINITY
    this.#lock = (admin ? ['*'] : lock).map(patternOf)
    this.#read = [...this.#lock, ...read.map(patternOf)]
    this.readsAll = this.mayRead('')
  }

  mayLock(space: string): boolean {
    if (space === this.#lastAllowed) return true
    if (!this.#lock.some((pattern) => matches(pattern, space))) return false
    this.#lastAllowed = space
    return true
  }

  mayRead(space: string): boolean {
    return this.#read.some((pattern) => matches(pattern, space))
  }

  /**
   * True if this user may read every lockspace in which the other may lock. Only a wildcard matches a `*`, so
   * it suffices to match the other's patterns as if they were names.
   */
  readsAllOf(other: User): boolean {
    return other.#lock.length > 0 && other.#lock.every(({ bytes }) => this.mayRead(bytes))
  }

  /** The same for the lockspaces in which this user may lock. */
  locksAllOf(other: User): boolean {
    return other.#lock.every(({ bytes }) => this.mayLock(bytes))
  }
}

/**
 * A name with `*` wildcards. Not a regular expression, which a client-chosen lockspace could drive into
 * catastrophic backtracking.
 */
interface Pattern {
  readonly bytes: string
  /** The bytes before the first star, between the stars, and after the last one. Without a star there is only `first`. */
  readonly first: string
  readonly middle: readonly string[]
  readonly last: string | undefined
}

function patternOf(text: string): Pattern {
  const bytes = nameOfText(text)
  const [first = '', ...rest] = bytes.split('*')
  return { bytes, first, middle: rest.slice(0, -1), last: rest.at(-1) }
}

function matches({ first, middle, last }: Pattern, space: string): boolean {
  if (last === undefined) return space === first
  if (!space.startsWith(first)) return false
  let end = first.length
  for (const part of middle) {
    const found = space.indexOf(part, end)
    if (found === -1) return false
    end = found + part.length
  }
  return space.length - last.length >= end && space.endsWith(last)
}
