/** Translates a node's options into those of the membership state machine. */
import { randomBytes } from 'node:crypto'
import { foundingTime } from '@holdfast/driver/internal'
import type { MembershipOptions, StoreOptions } from '@holdfast/membership'
import { createRandom, type Incarnation, type Millis } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import { admitsPeers, timingOf } from '../options/check-options.ts'
import type { NodeOptions, StoreNodeOptions } from '../options/options.ts'

/** What a node assumes. Unlike an option, it cannot conflict with a cluster. */
export type DaemonDefaults = Pick<MembershipOptions, 'defaultSessionTimeoutMs'> &
  Pick<StoreOptions, 'servesClients'>

export const SERVING_DEFAULTS: DaemonDefaults = { servesClients: true }

const SESSION_TIMEOUT_MS: Millis = 10_000

/** This matters only to a node that cannot know what its store has lost: see `StoreOptions`. */
export function embedDefaults(options: NodeOptions | StoreNodeOptions): DaemonDefaults {
  const { clientToken, accessFile, socketPath, listen } = options
  const hasFixedPort = (listen?.port ?? 0) !== 0
  return { servesClients: hasFixedPort || (clientToken ?? accessFile ?? socketPath) !== undefined }
}

/** The per-incarnation values that supplement the node's options. */
interface IncarnationState {
  readonly incarnation: Incarnation
  readonly address: string
  readonly record: unknown
  readonly listenMs: Millis
}

/**
 * The options of the membership state machine. With a store, any voter record in the data directory is
 * ignored.
 */
export function membershipOptions(
  options: NodeOptions & DaemonDefaults,
  start: IncarnationState,
): MembershipOptions {
  const { name, cluster = 'holdfast', votes = 1, weight = 1, peers = [], join = false } = options
  const self = { node: name, incarnation: start.incarnation, address: start.address, votes, weight }
  const always = {
    cluster,
    founded: foundingTime(),
    random: createRandom(randomBytes(16).toString('hex')),
    fencing: options.fence !== undefined,
    timing: timingOf(options),
    sessionTimeoutMs: options.sessionTimeoutMs,
    defaultSessionTimeoutMs: options.defaultSessionTimeoutMs ?? SESSION_TIMEOUT_MS,
  }
  if (options.store !== undefined) {
    const { outageMs = options.store.defaultOutageMs, aloneMs, exclusiveName, quickStart } = options
    return defined<MembershipOptions>({
      ...always,
      self: { ...self, votes: 0 },
      store: defined<StoreOptions>({
        outageMs,
        aloneMs,
        exclusiveName,
        servesClients: options.servesClients,
      }),
      genesis: [],
      seeds: [],
      inMemory: true,
      listenMs: quickStart === true ? 0 : undefined,
    })
  }
  const voters = peers.map(({ node, votes: theirs = 1 }) => ({ node, votes: theirs }))
  return defined<MembershipOptions>({
    ...always,
    self,
    genesis: join ? voters : [...voters, { node: name, votes }].sort(byNode),
    needsInit: admitsPeers(options) && options.quickStart !== true,
    seeds: peers.map(({ node, address }) => ({ node, address })),
    listenMs: start.listenMs,
    inMemory: options.dataDir === undefined,
    tieBreaker: options.tieBreaker,
    votersMax: options.votersMax,
    joinAs: options.witness === true ? 'witness' : 'member',
    record: start.record,
  })
}

function byNode(a: { readonly node: string }, b: { readonly node: string }): number {
  return a.node < b.node ? -1 : 1
}

/** True for a voter that keeps all in memory. Only a single node may, and any node in a test. */
export function isDiskless({ store, dataDir, votes, quickStart }: NodeOptions): boolean {
  return (store ?? dataDir) === undefined && votes !== 0 && quickStart !== true
}
