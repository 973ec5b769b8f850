import type { ForcedOptions } from '../draw/draw-options.ts'

/** All that it takes to play a world again. */
export interface WorldSpec extends ForcedOptions {
  readonly seed: number
  /** The name of a saved world, whose options take the place of the drawn ones. */
  readonly saved?: string
}

export function seedRange(from: number, seeds: number, forced: ForcedOptions): WorldSpec[] {
  return Array.from({ length: seeds }, (_, at) => ({ ...forced, seed: from + at }))
}

/** The arguments of `pnpm swarm` that play this world. */
export function argumentsOf({ seed, saved, schedule, long, programs }: WorldSpec): string {
  if (saved !== undefined) return `--saved ${saved}`
  const script = schedule === undefined ? '' : ` --schedule ${schedule}`
  return `--seed ${seed}${script}${long ? ' --long' : ''}${programs ? ' --programs' : ''}`
}
