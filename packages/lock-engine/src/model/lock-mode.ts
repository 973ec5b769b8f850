/**
 * The six lock modes, weakest first: null, concurrent read, concurrent write, protected read,
 * protected write, exclusive (VMS lock manager; Linux dlm keeps the names).
 */
export type LockMode = 'NL' | 'CR' | 'CW' | 'PR' | 'PW' | 'EX'

/** All modes in numeric order. CW and PR have an order but neither is stronger than the other. */
export const lockModes: readonly LockMode[] = ['NL', 'CR', 'CW', 'PR', 'PW', 'EX']

/**
 * For each granted mode, the compatible modes. The matrix is symmetric (Linux fs/dlm, lock.c; VMS, table of
 * $ENQ).
 */
const compatibleModes: Readonly<Record<LockMode, readonly LockMode[]>> = {
  NL: ['NL', 'CR', 'CW', 'PR', 'PW', 'EX'],
  CR: ['NL', 'CR', 'CW', 'PR', 'PW'],
  CW: ['NL', 'CR', 'CW'],
  PR: ['NL', 'CR', 'PR'],
  PW: ['NL', 'CR'],
  EX: ['NL'],
}

/** By the rank of the mode. */
const conflicting = lockModes.map((mode) =>
  lockModes.filter((other) => !compatibleModes[mode].includes(other)),
)

/** True when two parties may have the same resource in these modes at the same time. */
export function isCompatible(a: LockMode, b: LockMode): boolean {
  return !conflictsWith(a).includes(b)
}

/** The modes that conflict with `mode`, weakest first. */
export function conflictsWith(mode: LockMode): readonly LockMode[] {
  return conflicting[rankOf(mode)] ?? []
}

/** The index of a mode in numeric order, 0 to 5. */
export function rankOf(mode: LockMode): number {
  // Called about twenty times per grant, and in V8 comparisons are much faster than a keyed lookup.
  if (mode === 'EX') return 5
  if (mode === 'PW') return 4
  if (mode === 'PR') return 3
  if (mode === 'CW') return 2
  return mode === 'CR' ? 1 : 0
}

/** CW, PW and EX: grants in these carry a fencing token. */
export function canWrite(mode: LockMode): boolean {
  return mode === 'CW' || mode === 'PW' || mode === 'EX'
}

/**
 * True for PW and EX. Their holders may write the value block, so the loss of such a holder makes the value not
 * valid.
 */
export function canWriteValue(mode: LockMode | undefined): boolean {
  return mode === 'PW' || mode === 'EX'
}

/**
 * True when the new mode is lower and conflicts with nothing new. Such a conversion is always granted. PR to CW
 * is none: each of the two allows a mode that the other excludes.
 */
export function isDownConversion(from: LockMode, to: LockMode): boolean {
  if (from === 'PR' && to === 'CW') return false
  return rankOf(to) < rankOf(from)
}
