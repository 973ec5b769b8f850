import type { LockMode } from './lock-mode.ts'
import { permitLabel } from './permits.ts'

/** The labels by which operators' tools recognize the locks of the client's recipes. No grant depends on them. */
export const recipeLabels = {
  election: 'leader election',
  runOnce: 'runOnce job',
  turn: 'turn of a runOnce job',
  readWrite: 'read-write lock',
  web: 'web lock',
} as const

/** True if such a call waits to take over when the holder fails, so that a long wait is normal. */
export function isStandby({ label }: { readonly label?: string | undefined }): boolean {
  const { election, runOnce, turn } = recipeLabels
  return label === election || label === runOnce || label === turn
}

/** True for a granted lock that only serves its recipe: a permit, a turn, an election's follower, or a lock in NL. */
export function servesRecipe(label: string | undefined, granted: LockMode): boolean {
  if (label === undefined) return false
  if (label === permitLabel || label === recipeLabels.turn) return true
  if (label === recipeLabels.election && granted === 'CR') return true
  return granted === 'NL' && Object.values<string>(recipeLabels).includes(label)
}
