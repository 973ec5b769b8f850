/**
 * `pnpm nemesis`: Jepsen-style testing. Runs a real cluster with real clients, injects real faults, and
 * checks only the history that the processes recorded.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { hasPostgres } from '@holdfast/servers'
import { ALERT_SCENARIOS } from './alerts/scenarios.ts'
import { tryAlerts } from './alerts/trial.ts'
import { tryLease } from './deployment/lease-trial.ts'
import { KUBERNETES_SCENARIOS, SCENARIOS } from './deployment/scenarios.ts'
import { missingProgram } from './deployment/site.ts'
import { tryTicket } from './deployment/ticket-trial.ts'
import { tryDeployment } from './deployment/trial.ts'
import { tryFailovers } from './failover/trial.ts'
import { allFaults } from './faults/all-faults.ts'
import { readHistory } from './history/read-history.ts'
import { tryKillAll } from './kill-all/trial.ts'
import { OUTAGE_EVENTS } from './outages/events.ts'
import { tryOutages } from './outages/trial.ts'
import { type Arguments, readArguments } from './run/args.ts'
import { formatLeaderRound, type LeaderRound, leaderRounds } from './run/busy-leader.ts'
import { findObstacle, runInNamespaces } from './run/enter-namespaces.ts'
import { judgeRun, type Outcome } from './run/outcome.ts'
import { formatOutcome } from './run/report.ts'
import { type InjectedFault, run } from './run/run.ts'
import { runTrial } from './run/trial.ts'
import {
  formatRound,
  formatTotals,
  judgeTrial,
  ROUNDS,
  type Round,
  TITLES,
} from './run/trial-rounds.ts'

const EXIT = { green: 0, red: 1, skipped: 77 } as const
/** Each of these needs PostgreSQL. */
const STORE_TRIALS = new Map<Arguments['trial'], typeof tryDeployment>([
  ['async-failover', tryFailovers],
  ['deployment', tryDeployment],
  ['ticket', tryTicket],
  ['kill-all', tryKillAll],
  ['lease', tryLease],
  ['outages', tryOutages],
])

async function main(argv: readonly string[]): Promise<number> {
  const options = readArguments(argv, {
    eventNames: SCENARIOS.map(({ name }) => name),
    kubernetesEvents: KUBERNETES_SCENARIOS.map(({ name }) => name),
    alertScenarios: ALERT_SCENARIOS.map(({ name }) => name),
    outages: OUTAGE_EVENTS.map(({ name }) => name),
  })
  if (options.list) {
    for (const { name, about } of allFaults) console.log(`${name.padEnd(16)} ${about}`)
    return EXIT.green
  }
  const { NEMESIS_FOLDER: folder } = process.env
  if (folder === undefined) return prepare(argv, options)
  const tryOnStore = STORE_TRIALS.get(options.trial)
  if (tryOnStore) return (await tryOnStore(folder, options)) ? EXIT.green : EXIT.red
  if (options.trial === 'alerts') return (await tryAlerts(folder, options)) ? EXIT.green : EXIT.red
  if (options.trial === 'busy-leader') return tryLeadersIn(folder, options)
  return options.trial === undefined ? playIn(folder, options) : tryIn(folder, options)
}

/** Runs outside the namespaces. Creates the run's directory, and keeps it if the run fails. */
async function prepare(argv: readonly string[], options: Arguments): Promise<number> {
  const lacksPostgres = STORE_TRIALS.has(options.trial) && !hasPostgres
  const missing = lacksPostgres ? 'PostgreSQL' : missingProgram(options)
  const servers = options.trial === 'alerts' ? ['prometheus', 'etcd'] : []
  const obstacle = missing ? `${missing} is not installed` : await findObstacle(servers)
  if (obstacle !== undefined) {
    console.log(`skipped: ${obstacle}`)
    return EXIT.skipped
  }
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-nemesis-'))
  process.env['NEMESIS_FOLDER'] = folder
  const code = await runInNamespaces([import.meta.filename, ...argv])
  if (code === EXIT.green) await rm(folder, { recursive: true })
  else console.error(`histories and logs: ${folder}`)
  return code
}

/** Runs inside the namespaces: injects the faults and checks the history. */
async function playIn(folder: string, options: Arguments): Promise<number> {
  const played: InjectedFault[] = []
  // Only the result goes to standard output.
  const print = (line: string): void => console.error(line)
  const onPlayed = (one: InjectedFault): void => {
    played.push(one)
    print(`${one.fault}: ${one.proof}`)
  }
  const error = await run({ ...options, folder, print, onPlayed }).then(() => undefined, String)
  const outcome: Outcome = judgeRun(readHistory(folder), played, error)
  console.log(options.json ? JSON.stringify(outcome) : formatOutcome(outcome))
  return outcome.isGreen ? EXIT.green : EXIT.red
}

/** Runs inside the namespaces: runs the trial, and prints each round as it ends. */
async function tryIn(folder: string, { rounds = ROUNDS, json }: Arguments): Promise<number> {
  const played: Round[] = []
  const print = json ? console.error : console.log
  const onRound = (round: Round): void => {
    played.push(round)
    print(formatRound(round))
  }
  print(TITLES)
  const error = await runTrial({ folder, rounds, onRound }).then(() => undefined, String)
  const outcome = judgeTrial(played, error)
  console.log(json ? JSON.stringify(outcome) : formatTotals(outcome))
  return outcome.isGreen ? EXIT.green : EXIT.red
}

async function tryLeadersIn(folder: string, { rounds = ROUNDS, json }: Arguments): Promise<number> {
  const played: LeaderRound[] = []
  const print = json ? console.error : console.log
  for await (const round of leaderRounds(folder, rounds)) {
    played.push(round)
    print(formatLeaderRound(round))
  }
  const isGreen = played.every(({ programs }) => programs.every(({ loss }) => loss === undefined))
  if (json) console.log(JSON.stringify({ isGreen, rounds: played }))
  return isGreen ? EXIT.green : EXIT.red
}

process.exit(await main(process.argv.slice(2)))
