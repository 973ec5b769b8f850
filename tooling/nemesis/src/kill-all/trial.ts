/** The trial `kill-all`: SIGKILL for all nodes at once under hand-overs loses no ticket, and revives none. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { createRandom } from '@holdfast/primitives'
import { waitUntil } from '../failover/wait.ts'
import { prove } from '../faults/testbed.ts'
import { cabling, createUnderlay, joinNetwork } from '../network/hosts.ts'
import { openSwitch } from '../network/switch.ts'
import { type Daemons, heal, provisionDaemons } from '../outages/holdfast.ts'
import { LOCKSPACE } from '../processes/access-file.ts'
import { type Arguments, CLUSTERS, type ClusterName } from '../run/args.ts'
import { type Audit, type Ticket, Tickets } from './tickets.ts'

const OWN_PORT = 250
/** How many tickets a round redeems before its kill. */
const REDEEMED_MIN = 100

interface Round extends Audit {
  readonly cluster: ClusterName
  readonly inFlight: number
}

export async function tryKillAll(root: string, options: Arguments): Promise<boolean> {
  const { clusters = ['voters', 'postgres', 'single'], rounds = 5, json } = options
  const print = json ? console.error : console.log
  await createUnderlay()
  await openSwitch(cabling, createRandom(1))
  await joinNetwork(OWN_PORT)
  const played: Round[] = []
  const errors: string[] = []
  print(
    lineOf('CLUSTER', 'IN FLIGHT', 'WAITING', 'REDEEMED', 'IN DOUBT', 'LOST', 'RIVALS', 'TWICE'),
  )
  for (const cluster of clusters) {
    const folder = join(root, cluster)
    mkdirSync(folder)
    // The database has the ports below.
    const daemons = await provisionDaemons(cluster, 30 + 10 * CLUSTERS.indexOf(cluster), folder)
    const backlog: Ticket[] = []
    try {
      await heal(daemons.nodeSet)
      for (let left = rounds - 1; left >= 0; left -= 1) {
        const round = await play(daemons, new Tickets(backlog), left)
        const { inFlight, waiting, redeemed, inDoubt, lost, rivals, twice } = round
        played.push({ cluster, ...round })
        print(lineOf(cluster, inFlight, waiting, redeemed, inDoubt, lost, rivals, twice))
      }
    } catch (error) {
      errors.push(`${cluster}: ${error}`)
    }
    await daemons.stop()
  }
  const failures = [...played.flatMap(failuresOf), ...errors]
  const isGreen = failures.length === 0
  const totals = isGreen
    ? 'green: no ticket was lost or redeemed twice'
    : ['red:', ...failures].join('\n  ')
  console.log(json ? JSON.stringify({ isGreen, rounds: played, failures }) : `\n${totals}`)
  return isGreen
}

/** `left` counts the later rounds. */
async function play(
  { nodeSet, certificate }: Daemons,
  tickets: Tickets,
  left: number,
): Promise<Omit<Round, 'cluster'>> {
  const access = { token: nodeSet.userToken, tls: { ca: readFileSync(certificate.cert) } }
  await using program = await connect(nodeSet.addresses, access)
  let hasEnded = false
  const work = tickets.work(program.lockspace(LOCKSPACE), `round-${left}`).finally(() => {
    hasEnded = true
  })
  await Promise.race([
    work,
    waitUntil('tickets are redeemed', () => tickets.redeemed >= REDEEMED_MIN),
  ])
  // Each round meets another phase of the heartbeats.
  await Promise.race([work, delay(Math.random() * 1_000)])
  while (tickets.inFlight === 0) await Promise.race([work, delay(1)])
  const { inFlight } = tickets
  tickets.stop()
  const ends = await Promise.all(nodeSet.members.map((one) => nodeSet.end(one, 'SIGKILL')))
  prove(
    ends.every((end) => end === 'SIGKILL'),
    `the nodes ended with ${ends}`,
  )
  await heal(nodeSet)
  await waitUntil('the pending calls end', () => hasEnded)
  // A lock that the program still holds would hide a lost ticket.
  await program.close()
  await using auditor = await connect(nodeSet.addresses, access)
  const space = auditor.lockspace(LOCKSPACE)
  // So would a cluster that grants nothing yet.
  await space.request(`control-${left}`, () => undefined)
  return { inFlight, ...(await tickets.audit(space, left === 0)) }
}

function failuresOf({ cluster, lost, rivals, twice }: Round): readonly string[] {
  return [
    lost > 0 && `${lost} tickets were lost`,
    rivals > 0 && `a rival got the locks of ${rivals} tickets`,
    twice > 0 && `${twice} tickets were redeemed twice`,
  ].flatMap((what) => (what ? `${cluster}: ${what}` : []))
}

const lineOf = (...cells: readonly (string | number)[]): string =>
  cells.map((cell) => String(cell).padStart(10)).join('')
