/** Turns reports into rows. Names look as the command prints them, and no character of a stranger is hidden. */
import type { LockReport, ResourceName, SessionReport } from '@holdfast/client'
import { writeResource } from '@holdfast/lock-engine/script'
import { visible, wordsOfProgram } from '@holdfast/session'
import type { LockLink, LockRow, SessionRow } from '../model/answers.ts'
import { keyOf, nameOfSession, sessionOf } from '../waits/waits.ts'

export function linkOf(resource: ResourceName): LockLink {
  return { key: keyOf(resource), name: writeResource(resource) }
}

export function lockRow(lock: LockReport): LockRow {
  const { queue, granted, wanted, forMs, label = '', orphan, kept } = lock
  const range = lock.wantedRange ?? lock.range
  const modes = [granted, wanted].filter((mode) => mode !== undefined).join('>')
  const mark = (orphan === true && 'orphan') || (kept === true && 'kept')
  return {
    ...linkOf(lock.resource),
    id: `${sessionOf(lock)}#${lock.lock}`,
    queue: mark || queue,
    mode: range === undefined ? modes : `${modes} ${range.start}-${range.end}`,
    forMs,
    program: programOf(lock),
    label: visible(label),
  }
}

export function sessionRow(session: SessionReport): SessionRow {
  const { node, program, forMs, silentMs, held, waiting } = session
  const names = { program: programOf(session), user: visible(program.user ?? '') }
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

function programOf(of: LockReport | SessionReport): string {
  return of.program === undefined ? `session ${nameOfSession(of)}` : wordsOfProgram(of.program)
}

export function shortProgramOf(of: LockReport): string {
  return of.program === undefined ? `session ${nameOfSession(of)}` : visible(of.program.name)
}
