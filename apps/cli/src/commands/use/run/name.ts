/**
 * The program name under which a `holdfast run` is listed. A nested run names its enclosing run, so that
 * operators and `holdfast why` can follow a wait from one to the other.
 */
import { basename } from 'node:path'
import { enclosingRunPid } from '../../../processes/work.ts'

/** Leaves space for the suffix within the 64 characters of a program name. */
const COMMAND_MAX = 44

/** `backup.sh`, or `backup.sh under run 412`. */
export function holderName([file = 'holdfast']: readonly string[]): string {
  const pid = enclosingRunPid()
  const name = basename(file)
  return pid === undefined ? name : `${name.slice(0, COMMAND_MAX)} under run ${pid}`
}
