/**
 * The name of a `holdfast run` in lists. A run inside of another one names that run, so that people and
 * `holdfast why` can follow a wait from one to the other.
 */
import { basename } from 'node:path'
import type { SessionReport } from '@holdfast/client'
import { runAround } from '../../processes/work.ts'

/** A longer name of a command would push the rest out of the 64 characters of a program's name. */
const COMMAND_MAX = 44

/** `backup.sh`, or `backup.sh under run 412`. */
export function holderName([file = 'holdfast']: readonly string[]): string {
  const pid = runAround()
  const name = basename(file)
  return pid === undefined ? name : `${name.slice(0, COMMAND_MAX)} under run ${pid}`
}

/** The sessions of all runs inside of this program, at any depth. */
export function runsInside(
  outer: SessionReport['program'],
  sessions: readonly SessionReport[],
): readonly SessionReport[] {
  const found = new Set<SessionReport>()
  const pids = new Set([outer.pid])
  // The loop also visits the pids that it adds.
  for (const pid of pids) {
    for (const session of sessions) {
      const { host, name } = session.program
      if (host !== outer.host || !name.endsWith(` under run ${pid}`)) continue
      found.add(session)
      pids.add(session.program.pid)
    }
  }
  return [...found]
}
