/**
 * Turns reports into rows. Names look as the CLI prints them, with invisible characters in untrusted strings
 * escaped.
 */
import type { LockReport, ResourceName, SessionReport } from '@holdfast/client'
import { writeResource } from '@holdfast/lock-engine/internal/script'
import { visible } from '@holdfast/session/internal'
import type { Holder, LockLink, LockRow, SessionRow } from '../model/responses.ts'
import type { Summary } from '../waits/summary.ts'
import { keyOf, nameOfSession, sessionOf } from '../waits/waits.ts'

const LAST_UNIT = 2n ** 64n - 1n

export function linkOf(resource: ResourceName): LockLink {
  return { key: keyOf(resource), name: writeResource(resource) }
}

export function lockRow(summary: Summary): LockRow {
  const { resource, holder, holders, waiting, longest, isInCircle } = summary
  return {
    ...linkOf(resource),
    ...(holder && { holder: holderOf(holder) }),
    holders,
    waiting,
    ...(longest && { longestWaitMs: longest.forMs }),
    isInCircle,
  }
}

function holderOf(lock: LockReport): Holder {
  const { queue, granted = '', range, forMs, label = '', orphan, kept } = lock
  const mark = (orphan === true && 'orphan') || (kept === true && 'kept')
  return {
    program: programOf(lock),
    place: hostAndPidOf(lock),
    mode: granted,
    range: range ? `range ${range.start}-${range.end === LAST_UNIT ? 'max' : range.end}` : '',
    // During a conversion the report has the time of the conversion.
    ...(queue === 'granted' && { forMs }),
    label: visible(label),
    ...(mark && { mark }),
  }
}

export function sessionRow(session: SessionReport): SessionRow {
  const { node, program, forMs, silentMs, held, waiting } = session
  const names = {
    program: programOf(session),
    place: hostAndPidOf(session),
    user: visible(program.user ?? ''),
  }
  return {
    id: sessionOf(session),
    name: nameOfSession(session),
    node,
    ...names,
    forMs,
    silentMs,
    held,
    waiting,
  }
}

export function programOf(of: LockReport | SessionReport): string {
  return of.program === undefined ? `session ${nameOfSession(of)}` : visible(of.program.name)
}

/** `host-3 · pid 412`, as far as that is known. */
export function hostAndPidOf({ program }: LockReport | SessionReport): string {
  const { from, host = from, pid } = program ?? {}
  return [host && visible(host), pid && `pid ${pid}`].filter(Boolean).join(' · ')
}
