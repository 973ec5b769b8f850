/** Paces a program's dials. A *seeker* wants a node for a new session, a link or a failover, and has its own backoff. */
import type { Instant, Millis } from '@holdfast/primitives'

/** One address may lead to any node, so the first attempts follow each other at once. */
export const QUICK_TRIES = 3

/** After the `quick` tries, the pause doubles with each failure: from twice `first`, up to `most`. */
const BACKOFF = {
  home: { first: 40, most: 2_000, quick: 0 },
  link: { first: 500, most: 60_000, quick: 0 },
  failover: { first: 10, most: 100, quick: QUICK_TRIES as number },
  /** A drained node may keep its sessions for days. */
  leave: { first: 10, most: 2_000, quick: QUICK_TRIES as number },
  /** One of these that ends before `stableMs` counts as a failure: a repeated call may end the next one, too. */
  session: { first: 25, most: 5_000, quick: 1, stableMs: 5_000 },
  route: { first: 50, most: 100, quick: QUICK_TRIES as number, stableMs: 1_000 },
} as const

function pauseMs(goal: keyof typeof BACKOFF, failures: number): Millis {
  const { first, most, quick } = BACKOFF[goal]
  return failures > quick ? Math.min(most, first * 2 ** (failures - quick)) : 0
}

class Attempts {
  /** Consecutive attempts that have found no fit node. */
  failures = 0
  /** Consecutive finds that have not lasted. */
  shortLived = 0
  isDialing = false
  foundAt: Instant = -Infinity
  backoffUntil: Instant = -Infinity
  /** `restart` does not end this pause. */
  notBefore: Instant = -Infinity
}

export class NodeSearch {
  readonly #attempts = new WeakMap<object, Attempts>()

  of(seeker: object): Attempts {
    return this.#attempts.getOrInsertComputed(seeker, () => new Attempts())
  }

  restart(seeker: object): void {
    Object.assign(this.of(seeker), { failures: 0, backoffUntil: -Infinity })
  }

  /** `undefined` during a dial. */
  dialAt(seeker: object): Instant | undefined {
    const { isDialing, backoffUntil, notBefore } = this.of(seeker)
    return isDialing ? undefined : Math.max(backoffUntil, notBefore)
  }

  /** True when the caller has to dial now. */
  takeDial(seeker: object, now: Instant): boolean {
    const isDue = now >= (this.dialAt(seeker) ?? Infinity)
    this.of(seeker).isDialing ||= isDue
    return isDue
  }

  /** `free`: how many further failures cost no pause. */
  onFailed(seeker: object, goal: keyof typeof BACKOFF, now: Instant, free = 0): void {
    const attempts = this.of(seeker)
    attempts.failures += 1
    attempts.backoffUntil = now + pauseMs(goal, attempts.failures - free)
  }

  /** The seeker's last find has ended. */
  onEnded(seeker: object, what: 'session' | 'route', now: Instant): void {
    const attempts = this.of(seeker)
    const isShort = now - attempts.foundAt < BACKOFF[what].stableMs
    attempts.shortLived = isShort ? attempts.shortLived + 1 : 0
    attempts.notBefore = now + pauseMs(what, attempts.shortLived)
  }
}
