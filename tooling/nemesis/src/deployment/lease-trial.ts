/** The trial `lease`: a Holdfast leader and the holder of a Lease meet the same fault, at once and on one API server. */
import assert from 'node:assert'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { oneHolder } from '../checkers/one-holder.ts'
import { tokensRise } from '../checkers/tokens-rise.ts'
import { waitUntil } from '../failover/wait.ts'
import { now } from '../history/event.ts'
import { readHistory } from '../history/read-history.ts'
import { heldUsesByName, readUses } from '../history/uses.ts'
import type { Arguments } from '../run/args.ts'
import { Electors } from './electors.ts'
import { VOLUME } from './pod.ts'
import { type ApiServer, openSite, type Site } from './site.ts'

type Remove = (count: number, signal: NodeJS.Signals) => Promise<void>
type Fault = (remove: Remove, apiServer: ApiServer) => Promise<void>

/** The times are from the start of the fault until the next leader begins. */
interface Failover {
  /** Absent if the leader has stayed. */
  readonly holdfastMs: number | undefined
  readonly leaseMs: number
  readonly violations: readonly string[]
}

/** The period in which both sides write. The rounds spread their faults over it. */
const RENEWAL_MS = 2_000
const FAULTS: Readonly<Record<string, Fault>> = {
  'stop-leader': (remove) => remove(1, 'SIGTERM'),
  'kill-leader': (remove) => remove(1, 'SIGKILL'),
  'kill-2-of-3': (remove) => remove(2, 'SIGKILL'),
  async 'freeze-api-20s'(_, apiServer) {
    apiServer.signal('SIGSTOP')
    await delay(20_000)
    apiServer.signal('SIGCONT')
  },
}

const lineOf = (name: string, ...cells: readonly string[]): string =>
  name.padEnd(16) + cells.map((cell) => cell.padStart(10)).join('')
const seconds = (ms?: number): string =>
  ms === undefined ? 'stays' : `${(ms / 1_000).toFixed(1)} s`

/** Prints each failover as it ends. Resolves with true when no checker objects. */
export async function tryLease(root: string, { rounds = 3, json }: Arguments): Promise<boolean> {
  const print = json ? console.error : console.log
  print(`${rounds} rounds, about 2 min each\n\n${lineOf('EVENT', 'HOLDFAST', 'LEASE')}`)
  const site = await openSite(root, 'kubernetes')
  const events: (Failover & { name: string })[] = []
  try {
    for (let round = 0; round < rounds; round += 1) {
      for (const [name, fault] of Object.entries(FAULTS)) {
        const seen = await play(site, `${name}-${round}`, fault, (RENEWAL_MS * round) / rounds)
        events.push({ name, ...seen })
        print(lineOf(name, seconds(seen.holdfastMs), seconds(seen.leaseMs)), ...seen.violations)
      }
    }
  } finally {
    await site.close()
  }
  const isGreen = events.every(({ violations }) => violations.length === 0)
  console.log(json ? JSON.stringify({ isGreen, events }) : `\n${isGreen ? 'green' : 'red'}`)
  return isGreen
}

async function play(site: Site, name: string, fault: Fault, offsetMs: number): Promise<Failover> {
  const { apiServer } = site
  assert(apiServer)
  const [pods, electors] = [await site.deploy(name), new Electors(apiServer, name)]
  let isLeaderGone = false
  const remove: Remove = (count, signal) => {
    isLeaderGone = true
    electors.remove(count, signal)
    return pods.remove(count, signal)
  }
  // One by one, so that the oldest leads on both sides.
  for (let started = 0; started < 3; started += 1) {
    await Promise.all([pods.add(1), electors.add()])
    await pods.awaitGrants()
  }
  await delay(RENEWAL_MS + offsetMs)
  const from = now()
  await fault(remove, apiServer)
  // An outage of the store that is shorter than the outage time costs Holdfast no term.
  const mustStay = !isLeaderGone
  await waitUntil('the Lease has its next holder', () => electors.electedAt[1])
  await pods.awaitGrants()
  await delay(1_000)
  await remove(Number.POSITIVE_INFINITY, 'SIGKILL')

  const history = readHistory(join(VOLUME, name))
  const next = heldUsesByName(readUses(history)).get('leader')?.[1]
  const holdfastMs = next && Math.round(next.heldFrom - from)
  const leaseMs = Math.round(Number(electors.electedAt[1]) - from)
  const violations = [oneHolder, tokensRise].flatMap((one) => one.check(history)[0]?.what ?? [])
  const isAsExpected = mustStay ? next === undefined : Number(holdfastMs) > 0
  if (!(isAsExpected && leaseMs > 0)) violations.push('a term did not end or last as it must')
  return { holdfastMs, leaseMs, violations }
}
