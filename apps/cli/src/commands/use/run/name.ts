/**
 * The program name under which a `holdfast run` is listed. A nested run names its enclosing run, so that
 * operators and `holdfast why` can follow a wait from one to the other.
 */
import { basename } from 'node:path'
import { usageError } from '../../../io/exit-code.ts'
import { enclosingRunPid } from '../../../processes/work.ts'

/** Leaves space for the suffix within the 64 characters of a program name. */
const COMMAND_MAX = 44

/** `backup.sh`, or `backup.sh under run 412`. */
export function holderName([file = 'holdfast']: readonly string[], given?: string): string {
  if (given !== undefined && (given.trim() === '' || given.length > 64))
    throw usageError('--name must have 1 to 64 characters')
  const pid = enclosingRunPid()
  const name = given?.trim() ?? basename(file)
  return pid === undefined ? name : `${name.slice(0, COMMAND_MAX).toWellFormed()} under run ${pid}`
}
