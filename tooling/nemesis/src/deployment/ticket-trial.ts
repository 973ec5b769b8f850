/** The trial `ticket`: embedded replicas keep a ticket and their markers through restarts of all their containers. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { oneHolder } from '../checkers/one-holder.ts'
import { tokensRise } from '../checkers/tokens-rise.ts'
import { prove } from '../faults/testbed.ts'
import { now } from '../history/event.ts'
import { readHistory } from '../history/read-history.ts'
import type { Arguments } from '../run/args.ts'
import type { Deployment } from './deployment.ts'
import { fillNamespacesBelow, VOLUME } from './pod.ts'
import { openSite } from './site.ts'

const NAME = 'ticket'
const REPLICAS = 3
/** Well below the outage time, and above the start-up delay. */
const READY_MS_MAX = 15_000
/** Long enough for the kernel to free the old PID namespaces, so that the new ones get their numbers. */
const BACK_OFF_MS = 1_000
const LIFE_MS = 5_000
/** How much longer than the first restart a later one may take. */
const SLACK_MS = 2_500

export interface Restart {
  readonly signal: NodeJS.Signals
  /** From the last replica's call of `embed` until each replica has had each lock. */
  readonly readyMs: number
  /** The containers whose PID namespace has the number of their predecessor's. */
  readonly reused: number
  /** The replicas that were granted the ticket's lock. */
  readonly rivals: number
  readonly repeats: number
}

export async function tryTicket(root: string, { rounds = 5, json }: Arguments): Promise<boolean> {
  const print = json ? console.error : console.log
  const site = await openSite(root, 'postgres')
  const deployment = await site.deploy(NAME)
  const restarts: Restart[] = []
  const errors: string[] = []
  print(lineOf('RESTART', 'SIGNAL', 'READY', 'REUSED', 'RIVALS', 'REPEATS'))
  try {
    for await (const one of play(deployment, rounds)) {
      const { signal, readyMs, reused, rivals, repeats } = one
      print(lineOf(restarts.push(one), signal, `${readyMs} ms`, reused, rivals, repeats))
    }
    prove(
      restarts.some(({ reused }) => reused > 0),
      'no PID namespace had its number again',
    )
  } catch (error) {
    errors.push(String(error))
  }
  await deployment.remove(REPLICAS, 'SIGKILL')
  await site.close()
  const history = readHistory(join(VOLUME, NAME))
  const violations = [oneHolder, tokensRise].flatMap((one) => one.check(history)[0]?.what ?? [])
  const failures = [...judgeRestarts(restarts), ...errors, ...violations]
  const isGreen = failures.length === 0
  const totals = isGreen
    ? 'green: the ticket was redeemed once'
    : ['red:', ...failures].join('\n  ')
  console.log(json ? JSON.stringify({ isGreen, restarts, failures }) : `\n${totals}`)
  return isGreen
}

async function* play(deployment: Deployment, rounds: number): AsyncGenerator<Restart> {
  await deployment.add(REPLICAS)
  await deployment.awaitGrants()
  await deployment.runJobs()
  await deployment.askEach({ kind: 'hand-over' }, 1)
  await delay(READY_MS_MAX)
  for (let round = 1; round <= rounds; round += 1) {
    // Each kind of stop follows each kind.
    yield await restart(deployment, (round - 1) % 4 < 2 ? 'SIGKILL' : 'SIGTERM')
    await delay(LIFE_MS)
  }
  const redeemed = sum(await deployment.askEach({ kind: 'redeem' }))
  prove(redeemed === 1, `the ticket was redeemed ${redeemed} times`)
  const rivals = sum(await deployment.askEach({ kind: 'rival' }, 1))
  prove(rivals === 1, 'the lock is not free after its redemption')
}

async function restart(deployment: Deployment, signal: NodeJS.Signals): Promise<Restart> {
  const before = await deployment.askEach({ kind: 'pid-namespace' })
  await fillNamespacesBelow(Math.max(...before))
  await deployment.restart(REPLICAS, signal, BACK_OFF_MS)
  await deployment.awaitGrants()
  const readyMs = now() - Math.max(...(await deployment.askEach({ kind: 'loaded-at' })))
  const after = await deployment.askEach({ kind: 'pid-namespace' })
  return {
    signal,
    readyMs: Math.round(readyMs),
    reused: after.filter((number, at) => number === before[at]).length,
    rivals: sum(await deployment.askEach({ kind: 'rival' })),
    repeats: await deployment.countRepeats(),
  }
}

export function judgeRestarts(restarts: readonly Restart[]): readonly string[] {
  // The second bound catches a first restart that waits for the outage time.
  const boundMs = Math.min((restarts[0]?.readyMs ?? 0) + SLACK_MS, READY_MS_MAX)
  return restarts.flatMap(({ readyMs, rivals, repeats }, at) =>
    [
      readyMs > boundMs && `it took more than ${boundMs} ms`,
      rivals > 0 && "a rival got the ticket's lock",
      repeats > 0 && 'runOnce repeated a job',
    ].flatMap((what) => (what ? `restart ${at + 1}: ${what}` : [])),
  )
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)
const lineOf = (...cells: readonly (string | number)[]): string =>
  cells.map((cell) => String(cell).padStart(10)).join('')
