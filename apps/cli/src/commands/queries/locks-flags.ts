/** Parses the flags of `holdfast locks` into a lock query. */
import { type LockQueryFilter, nameOfBytes, type ResourceAddress } from '@holdfast/client'
import { defined } from '@holdfast/primitives/internal'
import { usageError } from '../../io/exit-code.ts'
import { readGivenName, readGivenSpace } from '../../io/name-argument.ts'
import { isId } from './find-sessions.ts'

export interface LocksFlags {
  readonly space?: string
  readonly resource?: readonly string[]
  readonly session?: string
  readonly lock?: string
  readonly node?: string
  readonly blockers?: boolean
}

/** The query that the flags describe. */
interface LocksQuery {
  readonly filter: LockQueryFilter
  /** The lockspace to show, when the node is not asked for a certain one. */
  readonly space: string | undefined
}

/**
 * Parses all flags except `--resource`. Throws `ExitError` for an invalid one, before any node is contacted.
 */
export function readLocksFlags(flags: LocksFlags): LocksQuery {
  const { session, node, blockers = false } = flags
  if (session !== undefined) assertSession(session)
  const asked = { session, lock: lockIn(flags), node }
  const filter = defined<LockQueryFilter>({ ...asked, details: blockers })
  const space = flags.space === undefined ? undefined : nameOfBytes(readGivenSpace(flags.space))
  return { filter, space }
}

/** Parses each argument as one name. Throws `ExitError` for an invalid one. */
export function readResource(typed: {
  readonly names: readonly string[]
  readonly space?: string | undefined
}): ResourceAddress {
  const path = typed.names.map((name) => readGivenName('--resource', name))
  if (path.length > 16 || path.reduce((sum, { length }) => sum + length, 0) > 1_024)
    throw usageError(
      'a lock has at most 16 names, of 1,024 bytes together: give fewer or shorter ones',
    )
  const name = path.pop() ?? ''
  return { space: readGivenSpace(typed.space ?? 'default'), name, ...(path.length > 0 && { path }) }
}

function assertSession(session: string): void {
  if (isId(session) || /^.+\/\d+$/.test(session)) return
  throw usageError(
    `${session} is no session: write it as the table shows it, such as 3f9a61c2 or n1/3`,
  )
}

function lockIn({ lock, session }: LocksFlags): number | undefined {
  if (lock === undefined) return undefined
  if (session === undefined) {
    throw usageError(`--lock ${lock} needs the session that gave it this number: add --session`)
  }
  const number = /^\d+$/.test(lock) ? Number(lock) : Number.NaN
  if (Number.isSafeInteger(number)) return number
  throw usageError(`--lock ${lock} must be a whole number, as behind the # in the table`)
}
