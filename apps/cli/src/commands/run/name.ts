/**
 * The name of a `holdfast run` in lists. A run inside of another one names that run, so that people and
 * `holdfast why` can follow a wait from one to the other.
 */
import { basename } from 'node:path'
import { runAround } from '../../processes/work.ts'

/** A longer name of a command would push the rest out of the 64 characters of a program's name. */
const COMMAND_MAX = 44

/** `backup.sh`, or `backup.sh under run 412`. */
export function holderName([file = 'holdfast']: readonly string[]): string {
  const pid = runAround()
  const name = basename(file)
  return pid === undefined ? name : `${name.slice(0, COMMAND_MAX)} under run ${pid}`
}
