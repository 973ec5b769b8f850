import type { EngineView } from './view.ts'

/**
 * Fencing tokens: `era * 2^28 + counter`, below 2^63 so that every SQL bigint can hold one. The era of a view
 * is `founded + epoch`.
 *
 * Invariant: the tokens of a resource strictly rise.
 *   F1  Within a view the counter rises. A master counts on from its last token. A new master begins above the
 *       largest counter that the directory node knows. So does a master that a reclaim makes (E3 in `master-reclaims.ts`).
 *   F2  From one view to the next the counter may start anywhere, because the epoch rises. The voters store the
 *       epoch, so it rises over a restart of the whole cluster.
 *   F3  When the voters have lost their disks, epochs begin again. Then `founded` is higher: it is the time of
 *       day in eighths of a second, and a cluster makes fewer than eight views a second.
 *   F4  A counter does not reach its end, because the engine asks for a new view long before (`tokensPerView`).
 *       If no view comes, or no era is left, the master refuses the grant.
 */
const counterBits = 28n
/** The last token number of a view. */
export const counterMax: number = 2 ** 28 - 1
/** The last era ends in the year 2162. */
export const eraMax: number = 2 ** 35 - 1
/** With fewer eras left the log warns. At eight views a second, that is eight years before the end. */
export const erasToWarnOf: number = 2 ** 31

/** The token of a grant in a view of that era. */
export function tokenOf(era: number, counter: number): bigint {
  return (BigInt(era) << counterBits) | BigInt(counter)
}

/** False when the next grant would need a token beyond the last one. */
export function hasTokenLeft(view: EngineView, counter: number): boolean {
  return counter < counterMax && erasAfter(view) >= 0
}

/** How many views may follow until there are no tokens left; below 0 there are none. */
export function erasAfter(view: EngineView): number {
  return eraMax - eraOf(view)
}

export function eraOf({ founded = 0, epoch }: EngineView): number {
  return founded + epoch
}

/**
 * How many times a holder may use a kept lock on one grant. Each use takes a token, and the next grant to any
 * lock gets a higher one. The number is about a thousand, and falls as the tokens of a view run low. So kept
 * locks never use up the tokens that other locks need.
 */
export function usesFrom(token: bigint): number {
  const counter = Number(BigInt.asUintN(Number(counterBits), token))
  return Math.max(1, Math.floor((counterMax - counter) / 2 ** 18))
}
