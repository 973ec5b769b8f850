import { setTimeout as delay } from 'node:timers/promises'
import type { Random } from '@holdfast/primitives/internal'
import type { Clients } from '../client/clients.ts'
import { now } from '../history/event.ts'
import type { ActiveImpairment, Impairment, Switch } from '../network/switch.ts'
import type { Daemon } from '../processes/daemon.ts'
import type { Member, NodeSet } from '../processes/node-set.ts'
import type { Store } from '../store/store.ts'

/** Longer than a cluster with the default timing needs to grant the locks of a lost node again, ms. */
export const FAULT_DURATION_MS = 5_000
/** Longer than the default session timeout, so that the locks of a silent client are granted again, ms. */
export const CLIENT_FAULT_MS = 12_000
/** Timeout for a cluster that never recovers, in ms. Ample even on a loaded host. */
const RECOVERY_TIMEOUT_MS = 600_000

/** The interval between polls of the cluster's state, in ms. */
const POLL_MS = 500

/** The parts of a run that faults act on. */
export interface Testbed {
  readonly nodeSet: NodeSet
  readonly clients: Clients
  readonly network: Switch
  readonly store: Store
  readonly random: Random
}

/** There is no evidence that a fault happened. A run with such a fault proves nothing. */
class NotProvenError extends Error {
  override readonly name = 'NotProvenError'
}

/** Ends the run unless there is evidence that the fault happened. */
export function prove(isProven: boolean, what: string): void {
  if (!isProven) throw new NotProvenError(what)
}

/** Returns the process of a member. Fails when the process does not run. */
export function running({ name, daemon }: Member): Daemon {
  if (daemon === undefined || daemon.isGone()) throw new NotProvenError(`${name} does not run`)
  return daemon
}

/** Impairs the network for `ms`. */
export async function impairFor(
  ms: number,
  testbed: Testbed,
  impairment: Impairment,
): Promise<ActiveImpairment> {
  const active = testbed.network.begin(impairment)
  await delay(ms)
  active.end()
  return active
}

/**
 * Resolves when the cluster is complete and each client has written to the store since the call. A node whose
 * process ended by itself is started again, as a supervisor would do. Resolves with the names of these nodes.
 */
export async function awaitHealthy(testbed: Testbed): Promise<readonly string[]> {
  const since = now()
  const restarted: string[] = []
  while (now() < since + RECOVERY_TIMEOUT_MS) {
    for (const member of testbed.nodeSet.members) {
      if (member.daemon?.isGone() !== true) continue
      restarted.push(`${member.name} (${await member.daemon.gone})`)
      await testbed.nodeSet.start(member)
    }
    if ((await isWhole(testbed.nodeSet)) && isServed(testbed, since)) return restarted
    await delay(POLL_MS)
  }
  throw new Error(`the cluster was not well again after ${RECOVERY_TIMEOUT_MS / 1_000} s`)
}

/** Whether one active view has exactly the nodes that should run. */
export async function isWhole({ members, ask }: NodeSet): Promise<boolean> {
  const names = members.map(({ name }) => name)
  const epochs = new Set<number>()
  // Query the nodes one at a time and stop at the first mismatch, because each query costs a node a new
  // connection.
  for (const member of members) {
    const view = await ask(member)
    const found = new Set(view?.members.map(({ node }) => node))
    const isSame = found.size === names.length && names.every((name) => found.has(name))
    if (view?.active !== true || !isSame) return false
    epochs.add(view.epoch)
  }
  return epochs.size === 1
}

function isServed({ clients, store }: Testbed, since: number): boolean {
  return clients.running.every(({ name }) => store.lastWriteOf(name) > since)
}
