import { Command, InvalidArgumentError, Option } from 'commander'
import { allFaults } from '../faults/all-faults.ts'

/** Those of the trial `outages`. */
export const CLUSTERS = ['voters', 'postgres', 'single', 'etcd'] as const
export type ClusterName = (typeof CLUSTERS)[number]

const TRIALS = [
  'local-holder',
  'busy-leader',
  'async-failover',
  'deployment',
  'ticket',
  'kill-all',
  'lease',
  'alerts',
  'outages',
] as const

export interface Arguments {
  /** How long to inject faults, in ms. `undefined`: each fault once. */
  readonly forMs: number | undefined
  /** The names of the faults to choose from. */
  readonly faults: readonly string[]
  readonly seed: number
  readonly nodes: number
  readonly plant: 'deaf-client' | 'no-timeline' | undefined
  /** A directed trial that runs in place of the faults. */
  readonly trial: (typeof TRIALS)[number] | undefined
  /** The store of the trial `deployment`. `undefined`: PostgreSQL. */
  readonly store: 'postgres' | 'kubernetes' | undefined
  /** The events of the trial `deployment` or `outages`. `undefined`: all. */
  readonly events: readonly string[] | undefined
  /** The scenarios of the trial `alerts`. `undefined`: all. */
  readonly scenarios: readonly string[] | undefined
  /** `undefined`: the default of the trial. */
  readonly rounds: number | undefined
  /** The clusters of the trial `outages` or `kill-all`. `undefined`: all. */
  readonly clusters: readonly ClusterName[] | undefined
  /** Lengthens its outages. */
  readonly longerMs: number | undefined
  /** For its daemons. `undefined`: their default. */
  readonly sessionTimeoutMs: number | undefined
  readonly json: boolean
  readonly list: boolean
}

const TRIAL_FLAGS: Readonly<Record<string, readonly string[]>> = {
  deployment: ['events', 'store'],
  alerts: ['scenarios'],
  'kill-all': ['rounds', 'clusters'],
  outages: ['events', 'rounds', 'clusters', 'longerMs', 'sessionTimeoutMs'],
}
const unitsMs = { s: 1_000, m: 60_000, h: 3_600_000 } as const
const known = allFaults.map(({ name }) => name)

type Choices = Record<
  'eventNames' | 'kubernetesEvents' | 'alertScenarios' | 'outages',
  readonly string[]
>

/** Exits after `--help`, and with 64 on a usage error. */
export function readArguments(
  argv: readonly string[],
  { eventNames, kubernetesEvents, alertScenarios, outages }: Choices,
): Arguments {
  const plant = new Option('--plant <name>', 'a planted fault: the run must be red')
  const trial = new Option('--trial <name>', 'a directed trial in place of the faults')
    .choices(TRIALS)
    .conflicts(['for', 'faults', 'nodes', 'seed'])
  const rounds = new Option(
    '--rounds <n>',
    'the rounds of the trial (default: 20 cuts, 10 failovers, 5 restarts, 3 of lease, or 1 of outages)',
  )
    .argParser((text) => readNumber(text, 1))
    .implies({ trial: 'local-holder' })
  const scenarios = new Option('--scenarios <names...>', 'only these scenarios of the trial alerts')
    .choices(alertScenarios)
    .implies({ trial: 'alerts' })
  const events = new Option('--events <names...>', 'only these events of deployment or outages')
    .choices([...eventNames, ...kubernetesEvents, ...outages])
    .implies({ trial: 'deployment' })
  const store = new Option('--store <name>', 'the store of the trial deployment')
    .choices(['postgres', 'kubernetes'])
    .implies({ trial: 'deployment' })
  const {
    for: forMs,
    faults = known,
    ...given
  } = new Command('pnpm nemesis')
    .description('Plays each fault once on a real cluster, and checks what its processes saw.')
    .option('--for <time>', 'faults by chance for so long, such as 30m', readDuration)
    .option('--faults <names>', 'only these, such as kill,halves', readFaults)
    .option('--nodes <n>', 'the size of the cluster', (text) => readNumber(text, 3), 5)
    .option('--seed <n>', 'another order, and other victims', (text) => readNumber(text, 1), 1)
    .addOption(plant.choices(['deaf-client', 'no-timeline']))
    .addOption(trial)
    .addOption(rounds)
    .addOption(events)
    .addOption(store)
    .addOption(scenarios)
    .addOption(
      new Option('--clusters <names...>', 'only these clusters of outages or kill-all')
        .choices(CLUSTERS)
        .implies({ trial: 'outages' }),
    )
    .addOption(ofOutages('--longer-ms <ms>', 'lengthen each outage').argParser(readMs))
    .addOption(ofOutages('--session-timeout-ms <ms>', 'for the daemons').argParser(readMs))
    .option('--json', 'the outcome as one object', false)
    .option('--list', 'show all faults', false)
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 64))
    .action((options, program: Command) => {
      const conflict = conflictIn(options, kubernetesEvents, outages)
      if (conflict !== undefined) program.error(`error: ${conflict}`)
    })
    .parse(
      argv.filter((argument) => argument !== '--'),
      { from: 'user' },
    )
    .opts<Omit<Arguments, 'forMs' | 'faults'> & { for?: number; faults?: readonly string[] }>()
  return { ...given, forMs, faults }
}

function ofOutages(flags: string, about: string): Option {
  return new Option(flags, `in the trial outages: ${about}`).implies({ trial: 'outages' })
}

const readMs = (text: string): number => readNumber(text, 0)

function conflictIn(
  given: Arguments,
  kubernetesEvents: readonly string[],
  outages: readonly string[],
): string | undefined {
  const { plant, trial, events, store } = given
  const own = TRIAL_FLAGS[String(trial)] ?? ['rounds']
  const unfit = Object.values(TRIAL_FLAGS)
    .flat()
    .find((key) => key in given && !own.includes(key))
  if (unfit !== undefined)
    return `--trial ${trial} takes no --${unfit.replace(/[A-Z]/g, '-$&').toLowerCase()}`
  if (trial === 'kill-all' && given.clusters?.includes('etcd'))
    return '--trial kill-all has no cluster etcd'
  const stray = events?.find((name) => outages.includes(name) !== (trial === 'outages'))
  if (stray !== undefined) return `--trial ${trial} has no event ${stray}`
  const event = events?.find((name) => kubernetesEvents.includes(name))
  if (event !== undefined && store !== 'kubernetes') return `${event} needs --store kubernetes`
  const needed = plant === 'no-timeline' ? 'async-failover' : undefined
  if (plant === undefined || trial === needed) return undefined
  return `--plant ${plant} needs ${needed ? `--trial ${needed}` : 'a run without --trial'}`
}

function readDuration(text: string): number {
  const [, amount, unit] = /^(\d+)([smh])$/.exec(text) ?? []
  if (amount === undefined) throw new InvalidArgumentError('Give a time such as 60s or 30m.')
  return Number(amount) * unitsMs[unit as keyof typeof unitsMs]
}

function readFaults(text: string): readonly string[] {
  const names = text.split(',')
  if (names.every((name) => known.includes(name))) return names
  throw new InvalidArgumentError(`The faults are ${known.join(', ')}.`)
}

function readNumber(text: string, least: number): number {
  const value = Number(text)
  if (Number.isSafeInteger(value) && value >= least) return value
  throw new InvalidArgumentError(`Give a whole number from ${least} up.`)
}
