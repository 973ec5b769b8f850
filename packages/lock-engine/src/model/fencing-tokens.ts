import type { EngineView } from './view.ts'

/**
 * Fencing tokens: `era * 2^28 + counter`, below 2^63 so that they fit any SQL bigint. The era of a view is
 * `founded + epoch`.
 *
 * Invariant: the tokens of a resource strictly increase. Suppose a master retired an idle name at counter 7,
 * and the next master started from 0 in the same view. The database would reject the new holder's writes, and
 * accept a delayed write of the old one.
 *
 * - F1: Within a view the counter increases. A master continues from its last token. A new master starts
 *   above the highest counter that the directory node knows, as does one created by a reclaim (E3 in
 *   `master-reclaims.ts`).
 * - F2: In a new view the counter may start anywhere, because the epoch is higher. The voters persist the
 *   epoch, so this holds across a restart of the whole cluster.
 * - F3: If the voters lose their disks, epochs restart, but `founded` is higher. It is the wall-clock time of
 *   the bootstrap in eighths of a second, and a cluster decides fewer than eight views per second.
 * - F4: The counter never overflows, because the engine requests a new view long before (`tokensPerView`). If
 *   none comes, or no era is left, the master refuses the grant.
 */
const counterBits = 28n
/** The highest token counter within a view. */
export const counterMax: number = 2 ** 28 - 1
/** The last era ends in the year 2162. */
export const eraMax: number = 2 ** 35 - 1
/**
 * A warning is logged when fewer eras remain. At eight views per second, that is eight years before they run
 * out.
 */
export const erasToWarnOf: number = 2 ** 31

/** The token of a grant in a view of that era. */
export function tokenOf(era: number, counter: number): bigint {
  return (BigInt(era) << counterBits) | BigInt(counter)
}

/** The inverse of `tokenOf`. */
export function partsOf(token: bigint): { readonly era: number; readonly counter: number } {
  return { era: Number(token >> counterBits), counter: Number(token & BigInt(counterMax)) }
}

/** False when the next grant would need a token beyond the last one. */
export function hasTokenLeft(view: EngineView, counter: number): boolean {
  return counter < counterMax && eraOf(view) <= eraMax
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
