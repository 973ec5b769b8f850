import { Command, InvalidArgumentError } from 'commander'
import type { ForcedOptions } from '../draw/draw-options.ts'
import type { Plant } from '../plants/plant.ts'

export interface Arguments {
  /** The number of seeds to run; with a planted bug, the maximum to try. */
  readonly seeds: number
  readonly from: number
  /** The only seed to run. */
  readonly seed: number | undefined
  /** The only saved world to run. */
  readonly saved: string | undefined
  /** The name under which the world is saved. */
  readonly save: string | undefined
  /** Writes the rates of this run into `rates.json`. */
  readonly record: boolean
  readonly trace: boolean
  readonly shrink: boolean
  readonly plant: string | undefined
  readonly schedule: string | undefined
  /** Runs worlds of over a minute, with production timing. */
  readonly long: boolean
  /** Runs worlds whose clients are programs with the real client library. */
  readonly programs: boolean
  /** Runs the same worlds as CI. */
  readonly gate: boolean
  /** The number of worker processes. */
  readonly jobs: number
  readonly json: boolean
}

/** The options that the arguments force on each world, with those that a planted bug needs. */
export function forcedBy(given: Arguments, plant?: Plant): ForcedOptions {
  const { long, schedule = plant?.schedule } = given
  const programs = given.programs || plant?.programs === true
  const forced = { long, programs, keepsTiming: plant !== undefined }
  return schedule === undefined ? forced : { ...forced, schedule }
}

/** Exits the process after `--help`, and with code 64 on a usage error. */
export function readArguments(argv: readonly string[]): Arguments {
  const given = new Command('pnpm swarm')
    .description('Plays simulated worlds of whole nodes, one from each seed.')
    .option('--seeds <n>', 'how many worlds (default: 200; with --plant at most 3000)', wholeNumber)
    .option('--from <seed>', 'the first seed', wholeNumber, 1)
    .option('--seed <seed>', 'play one world, and show its end', wholeNumber)
    .option('--saved <name>', 'play one saved world, and show its end')
    .option('--trace', 'with one world: show the last events', false)
    .option('--shrink', 'with one world: find a smaller one that fails', false)
    .option('--save <name>', 'with one world: add it to the corpus of the gate')
    .option('--plant <name>', 'plant a bug, and succeed when it is found; or all, or list')
    .option('--schedule <name>', 'every world runs this script')
    .option('--long', 'over a minute each, with the timing of production', false)
    .option('--programs', 'the clients are programs with the real client library', false)
    .option('--gate', 'the worlds of CI: the corpus, and fresh ones', false)
    .option('--record', 'later runs are compared with the rates of this one', false)
    .option('--jobs <n>', 'worker processes', wholeNumber, 2)
    .option('--json', 'the report as one object', false)
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 64))
    .parse(
      argv.filter((argument) => argument !== '--'),
      { from: 'user' },
    )
    .opts<Omit<Arguments, 'seeds'> & { readonly seeds?: number }>()
  return { seeds: given.plant === undefined ? 200 : 3_000, ...given }
}

function wholeNumber(text: string): number {
  const value = Number(text)
  if (Number.isSafeInteger(value) && value >= 1) return value
  throw new InvalidArgumentError('Give a whole number from 1 up.')
}
