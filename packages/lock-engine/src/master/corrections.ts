/** Facts about a lock that its holder may not know during a conversion. Each answer of the master carries them. */
import type { Held } from '../lock-messages.ts'
import type { DueWrite } from './copy-fields.ts'
import type { MasterCopy } from './resource.ts'

/** The conversion has made the lock go down to NL. */
export function noteDemoted(copy: MasterCopy): void {
  copy.corrections = { demoted: true, inDoubt: copy.corrections?.inDoubt }
}

/** A former master may have carried the conversion out. */
export function noteInDoubt(copy: MasterCopy, write: DueWrite): void {
  copy.corrections = { demoted: copy.corrections?.demoted === true, inDoubt: write }
}

/** The fields of an answer that correct the holder: the way down to NL, and a grant by a former master. */
export function correctionsOf(copy: MasterCopy): {
  readonly demoted?: boolean
  readonly held?: Held
} {
  const { corrections, granted, range, token, resource } = copy
  const demoted = corrections?.demoted === true
  if (corrections?.inDoubt === undefined || granted === undefined) return demoted ? { demoted } : {}
  const { valid, sequence } = resource.value
  const held: Held = {
    mode: granted,
    ...(range === undefined ? {} : { range }),
    ...(token === undefined ? {} : { token }),
    valid,
    sequence,
  }
  return demoted ? { demoted, held } : { held }
}

/** The call has ended, and its answer has told the holder what the lock has. */
export function forgetCorrections(copy: MasterCopy): void {
  copy.corrections = undefined
}
