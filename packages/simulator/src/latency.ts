import type { Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'

/** How long a packet takes to arrive. */
export type Latency =
  | { readonly kind: 'constant'; readonly ms: Millis }
  | { readonly kind: 'uniform'; readonly minMs: Millis; readonly maxMs: Millis }
  | { readonly kind: 'exponential'; readonly minMs: Millis; readonly meanMs: Millis }
  /** Mostly `ms`. Of a thousand packets, `slowPerMille` take `slowMs`. */
  | {
      readonly kind: 'bimodal'
      readonly ms: Millis
      readonly slowMs: Millis
      readonly slowPerMille: number
    }

/** A random duration in [0, `span`), in steps of a millionth of it. */
export function drawWithin(random: Random, span: Millis): Millis {
  return (random.below(1_000_000) / 1_000_000) * span
}

/** A random latency of this kind, in ms. */
export function drawLatency(latency: Latency, random: Random): Millis {
  switch (latency.kind) {
    case 'constant':
      return latency.ms
    case 'uniform':
      return latency.minMs + drawWithin(random, latency.maxMs - latency.minMs)
    case 'exponential':
      return latency.minMs + drawExponential(random, latency.meanMs)
    case 'bimodal':
      return random.chance(latency.slowPerMille, 1_000) ? latency.slowMs : latency.ms
  }
}

const HALVINGS_MAX = 10

/**
 * An approximately exponential duration, made from coin flips: each head adds one half-life. Avoids a
 * logarithm, whose last digit may differ between JavaScript engines, so that a seed reproduces on all of
 * them.
 */
export function drawExponential(random: Random, meanMs: Millis): Millis {
  let halvings = 0
  while (halvings < HALVINGS_MAX && random.chance(1, 2)) halvings += 1
  return (halvings + drawWithin(random, 1)) * Math.LN2 * meanMs
}
