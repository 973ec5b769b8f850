import { parseArgs } from 'node:util'
import type { ForcedOptions } from '../draw/draw-options.ts'

export interface Arguments {
  /** The number of seeds to play; with a planted bug, the most that are tried. */
  readonly seeds: number
  readonly from: number
  /** The only seed to play. */
  readonly seed: number | undefined
  readonly trace: boolean
  readonly shrink: boolean
  readonly plant: string | undefined
  readonly schedule: string | undefined
  /** Plays worlds of over a minute, with the timing of production. */
  readonly long: boolean
  /** Plays worlds whose clients are programs with the real client library. */
  readonly programs: boolean
  /** The number of worker processes. */
  readonly jobs: number
  readonly json: boolean
}

/** The options that the arguments force on each world. */
export function forcedBy({ schedule, long, programs }: Arguments): ForcedOptions {
  return schedule === undefined ? { long, programs } : { long, programs, schedule }
}

/** The forced options as arguments, for the command that repeats a seed. */
export function forcedText({ schedule, long, programs }: Arguments): string {
  const script = schedule === undefined ? '' : ` --schedule ${schedule}`
  return `${script}${long ? ' --long' : ''}${programs ? ' --programs' : ''}`
}

export const usage = `pnpm swarm [--seeds N] [--from S] [--jobs 2] [--json]   play N worlds
pnpm swarm --seed S [--trace] [--shrink]               play one world, show its end
pnpm swarm --plant NAME [--seeds N]                    plant a bug; succeeds when it is found
pnpm swarm --plant all | --plant list                  all bugs, one after the other; their names
           --long                                      over a minute each, with the timing of production
           --programs                                  the clients are programs with the real client library
           --schedule NAME                             every world runs this hand-written script`

export function readArguments(argv: readonly string[]): Arguments | { readonly error: string } {
  try {
    const { values } = parseArgs({
      args: [...argv].filter((argument) => argument !== '--'),
      options: {
        seeds: { type: 'string' },
        from: { type: 'string', default: '1' },
        seed: { type: 'string' },
        trace: { type: 'boolean', default: false },
        shrink: { type: 'boolean', default: false },
        plant: { type: 'string' },
        schedule: { type: 'string' },
        long: { type: 'boolean', default: false },
        programs: { type: 'boolean', default: false },
        jobs: { type: 'string', default: '2' },
        json: { type: 'boolean', default: false },
      },
    })
    const { trace, shrink, plant, schedule, long, programs, json } = values
    const seeds = values.seeds ?? (plant === undefined ? '200' : '3000')
    return {
      seeds: wholeNumber('--seeds', seeds),
      from: wholeNumber('--from', values.from),
      seed: values.seed === undefined ? undefined : wholeNumber('--seed', values.seed),
      trace,
      shrink,
      plant,
      schedule,
      long,
      programs,
      jobs: wholeNumber('--jobs', values.jobs),
      json,
    }
  } catch (error) {
    return { error: error instanceof Error ? error.message : String(error) }
  }
}

function wholeNumber(option: string, text: string): number {
  const value = Number(text)
  if (!Number.isSafeInteger(value) || value < 1) {
    throw new RangeError(`${option} takes a whole number from 1 up, not "${text}"`)
  }
  return value
}
