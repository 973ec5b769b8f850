import { type LockQueryFilter, nameOfBytes } from '@holdfast/client'
import { defined } from '@holdfast/primitives'
import { usageError } from '../io/exit-code.ts'
import { readGivenName, readGivenSpace } from '../io/given-name.ts'

export interface LocksFlags {
  readonly space?: string
  readonly resource?: readonly string[]
  readonly session?: string
  readonly lock?: string
  readonly node?: string
  readonly blockers?: boolean
}

/** The query that the flags describe. */
export interface LocksQuery {
  readonly filter: LockQueryFilter
  /** The lockspace to show, when the node is not asked for a certain one. */
  readonly space: string | undefined
}

/** Reads the flags. Throws `ExitError` for a wrong one, before any node is asked. */
export function readLocksFlags(flags: LocksFlags): LocksQuery {
  const { session, node, blockers = false } = flags
  if (session !== undefined) assertSession(session)
  const asked = { resource: resourceIn(flags), session, lock: lockIn(flags), node }
  const filter = defined<LockQueryFilter>({ ...asked, details: blockers })
  const space = flags.space === undefined ? undefined : nameOfBytes(readGivenSpace(flags.space))
  return { filter, space }
}

function resourceIn({ resource, space = 'default' }: LocksFlags): LockQueryFilter['resource'] {
  const names = resource?.map((name) => readGivenName('--resource', name)) ?? []
  const name = names.at(-1)
  if (name === undefined) return undefined
  const path = names.slice(0, -1)
  return { space: readGivenSpace(space), name, ...(path.length === 0 ? {} : { path }) }
}

function assertSession(session: string): void {
  if (/^.+\/\d+$/.test(session)) return
  throw usageError(`${session} is no session: write it as the table shows it, such as n1/3`)
}

function lockIn({ lock, session }: LocksFlags): number | undefined {
  if (lock === undefined) return undefined
  if (session === undefined) {
    throw usageError(
      `--lock ${lock} needs the session that gave it this number: add --session n1/3`,
    )
  }
  const number = /^\d+$/.test(lock) ? Number(lock) : Number.NaN
  if (Number.isSafeInteger(number)) return number
  throw usageError(`--lock ${lock} must be a whole number, as behind the # in the table`)
}
