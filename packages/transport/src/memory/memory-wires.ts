import type { Random } from '@holdfast/primitives/internal'
import type { Wait } from '../adapter/wait.ts'
import type { PeerIdentity } from '../transport.ts'

/** A frame on its way, as a rule sees it. */
export interface MemoryFrame {
  readonly kind: 'handshake' | 'frame'
  readonly from: PeerIdentity
  readonly to: PeerIdentity
  readonly bytes: Uint8Array
}

/**
 * Decides what happens to a frame: one delay, in turns, for each copy that arrives. `[0]` is a good network.
 * `[]` loses the frame, `[0, 3]` repeats it three turns later, and `[2]` lets others overtake it.
 */
export type MemoryRule = (frame: MemoryFrame) => readonly number[]

/** The part that all transports of one network share. */
export interface MemoryWires {
  readonly wait: Wait | undefined
  /** Runs a callback in the next turn, behind those that were posted before. */
  next(callback: () => void): void
  /** Runs `arrive` once for each copy that the rule lets through. */
  carry(frame: MemoryFrame, arrive: () => void): void
}

/** The rates of frame loss and duplication, in percent, and the maximum delay in turns. */
export interface MemoryFaults {
  readonly loss: number
  readonly repeat: number
  readonly delayTurnsMax: number
}

/** A rule that applies the faults to every frame, but not to handshakes. */
export function faultyRule(random: Random, faults: MemoryFaults): MemoryRule {
  const delay = (): number => random.below(faults.delayTurnsMax + 1)
  return (frame) => {
    if (frame.kind === 'handshake') return [0]
    if (random.chance(faults.loss, 100)) return []
    return random.chance(faults.repeat, 100) ? [delay(), delay()] : [delay()]
  }
}
