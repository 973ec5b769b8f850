import type { LockMode } from '@holdfast/session/internal'

// Which modes are compatible, written from the literature on the VMS lock manager and not from the engine. So a
// wrong cell in the engine's table cannot be wrong here, too.
const compatibleWith: Readonly<Record<LockMode, readonly LockMode[]>> = {
  NL: ['NL', 'CR', 'CW', 'PR', 'PW', 'EX'],
  CR: ['NL', 'CR', 'CW', 'PR', 'PW'],
  CW: ['NL', 'CR', 'CW'],
  PR: ['NL', 'CR', 'PR'],
  PW: ['NL', 'CR'],
  EX: ['NL'],
}

export function areCompatible(a: LockMode, b: LockMode): boolean {
  return compatibleWith[a].includes(b)
}

const strength: Readonly<Record<LockMode, number>> = { NL: 0, CR: 1, CW: 2, PR: 3, PW: 4, EX: 5 }

/**
 * The strongest mode that both modes include. While a lock changes from one to the other, its holder has at
 * least this mode.
 */
export function weakerOf(a: LockMode, b: LockMode): LockMode {
  const pair = new Set([a, b])
  if (pair.has('CW') && pair.has('PR')) return 'CR'
  return strength[a] <= strength[b] ? a : b
}

/** Whether no other lock can write while this mode is held. */
export function excludesWriters(mode: LockMode): boolean {
  return mode === 'PR' || mode === 'PW' || mode === 'EX'
}

/**
 * Whether a holder of this mode may write the value block. When such a holder is lost, the value is in doubt.
 */
export function mayWriteValue(mode: LockMode): boolean {
  return mode === 'PW' || mode === 'EX'
}

/** Whether a grant in this mode has a fencing token. */
export function carriesToken(mode: LockMode): boolean {
  return mode === 'CW' || mode === 'PW' || mode === 'EX'
}

/**
 * Whether a conversion that uses the value block writes it. A conversion from EX always does, and one from PW
 * does to any mode but EX (table `dlm_lvb_operations` of the Linux DLM).
 */
export function conversionWrites(from: LockMode, to: LockMode): boolean {
  return from === 'EX' || (from === 'PW' && to !== 'EX')
}

/**
 * Whether a conversion may write the value block. With an alternate mode, the granted mode is not known before.
 */
export function valueIsWritten(from: LockMode, to: LockMode, hasAlternate: boolean): boolean {
  return conversionWrites(from, to) || (hasAlternate && mayWriteValue(from))
}
