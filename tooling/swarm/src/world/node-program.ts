import type { EngineLimits } from '@holdfast/lock-engine/internal'
import type { MembershipOptions, MembershipTiming, View } from '@holdfast/membership'
import {
  createNodeMachine,
  type NodeInput,
  type NodeMachine,
  type NodeOutput,
  nodeLanes,
} from '@holdfast/node/internal/machine'
import type { Instant, NodeName } from '@holdfast/primitives'
import { defined, type Random } from '@holdfast/primitives/internal'
import type { Program } from '@holdfast/simulator'
import type { Effect, NodeStart } from '@holdfast/simulator/internal'
import type { Addresses } from '../base/addresses.ts'
import type { StoreSetup, SwarmOptions } from './options.ts'
import { type Carried, createPacketPath, type PacketPath } from './packet-path.ts'
import { Releases } from './releases.ts'

/**
 * The same composition of state machines as in production, for the simulator. An entry of `givenTimings`
 * applies to the next start of that node.
 */
export function createNodeProgram(
  options: SwarmOptions,
  addresses: Addresses,
  givenTimings: Map<NodeName, MembershipTiming>,
): Program<NodeInput, NodeOutput, Carried, NodeMachine> {
  const path = createPacketPath(options)
  const releases = new Releases(options)
  const evicted = new Set<NodeName>()
  let isBootstrapped = false
  return {
    create(start) {
      const { node, incarnation, random } = start
      const inMemory = options.inMemory.includes(node)
      const record = evicted.delete(node) || !inMemory ? start.record : undefined
      // An existing cluster has agreed on a timing, which an operator may have changed.
      const timing = givenTimings.get(node) ?? (isBootstrapped ? undefined : options.timing)
      givenTimings.delete(node)
      addresses.started({ node, incarnation })
      releases.start(node, random)
      return createNodeMachine({
        membership: defined<MembershipOptions>({
          ...identityOf({ ...start, record }, options, addresses),
          genesis:
            options.joinsLater && isBootstrapped && viewIn(record) === undefined
              ? []
              : options.genesis,
          needsInit: options.needsInit,
          inMemory,
          timing,
          ...(options.store && onStore(options.store, random)),
        }),
        timeOfDay: sinceBeginning(options, start),
        // Another cluster has used the port, and left its restart file.
        markedAt: options.sharesPort && random.fork('port').chance(1, 4) ? 1e12 : undefined,
        idOf,
        limits: { ...limitsOf(options, random), ...heapOf(options, node) },
        engineLimits: engineLimitsOf(options),
      })
    },
    effect(output, node) {
      if (output.kind === 'observed' && output.fact.kind === 'installed') isBootstrapped = true
      if (output.kind === 'stopped' && output.why === 'evicted') evicted.add(node)
      if (output.kind !== 'send') return effectOf(output, path)
      if (!addresses.isReachable(node, output.to)) return { kind: 'none' }
      const packet = releases.translate(node, output.packet)
      return effectOf({ ...output, packet }, path)
    },
    tick: () => ({ kind: 'tick' }),
    // So views, calls and crashes come in the middle of a step of recovery, as they do with millions of locks.
    portionMs: ({ recovery }) => (recovery.deadline() !== undefined ? options.timerLateMs : 0),
    ...(options.entryMs !== undefined && { extraInputMs: timeForEntries(options.entryMs) }),
    lanes: nodeLanes,
    received(from, carried, node) {
      addresses.heard(node, from)
      return path.unpack(carried).map((packet) => ({ kind: 'packet', from, packet }))
    },
    stored: (write) => ({ kind: 'stored', write }),
    storeFailed: (write, reason) => ({ kind: 'store-failed', write, reason }),
  }
}

function onStore(
  { outageMs, aloneMs, exclusiveName, outagesDiffer }: StoreSetup,
  random: Random,
): Pick<MembershipOptions, 'store' | 'seeds' | 'inMemory'> & { readonly listenMs: undefined } {
  const factor = outagesDiffer ? random.fork('outage').pick([0.5, 1]) : 1
  const store = { outageMs: Math.max(aloneMs, factor * outageMs), aloneMs, exclusiveName }
  return { store, seeds: [], inMemory: true, listenMs: undefined }
}

/** In the swarm a session secret contains its client's name, and so does the id. */
function idOf(secret: string): string {
  return secret.slice(0, 32)
}

/** Nodes do not agree on the session lease duration, so no guarantee may depend on equal durations. */
function limitsOf(
  { nodeLimits, leasesDiffer }: SwarmOptions,
  random: Random,
): SwarmOptions['nodeLimits'] {
  const factor = leasesDiffer ? random.fork('lease').pick([0.5, 1, 2]) : 1
  return { ...nodeLimits, sessionLeaseMs: nodeLimits.sessionLeaseMs * factor }
}

function heapOf({ smallHeap }: SwarmOptions, node: NodeName): { backlogBytes?: number } {
  return smallHeap?.node === node ? { backlogBytes: smallHeap.backlogBytes } : {}
}

function timeForEntries(entryMs: number): (machine: NodeMachine) => number {
  const counts = new WeakMap<NodeMachine, number>()
  return (machine) => {
    const changed = Math.abs(machine.reservationCount - (counts.get(machine) ?? 0))
    counts.set(machine, machine.reservationCount)
    return changed * entryMs
  }
}

/** The options that tell a node who and where it is. */
function identityOf(
  start: NodeStart,
  options: SwarmOptions,
  addresses: Addresses,
): Omit<MembershipOptions, 'genesis'> {
  const { node, incarnation, record, random } = start
  const own = options.nodes.find(({ name }) => name === node)
  // The list leaves out machines that do not exist yet. The operator of a single node lists nobody.
  const others = options.nodes.filter(
    ({ name, startsAtMs }) =>
      name !== node &&
      !isSingle(node, record) &&
      (startsAtMs < Number.POSITIVE_INFINITY || addresses.isKnown(name)),
  )
  return {
    cluster: 'swarm',
    self: { node, incarnation, address: addresses.of(node), votes: own?.votes ?? 0 },
    listenMs: options.listenMs ?? 2 * options.timing.heartbeatMs,
    seeds: others.map(({ name }) => ({ node: name, address: addresses.of(name) })),
    ...(options.tieBreaker === undefined ? {} : { tieBreaker: options.tieBreaker }),
    record,
    random,
    founded: eraOfWorld(options, sinceBeginning(options, start)),
    fencing: options.fencing,
    joinAs: own?.witness === true ? 'witness' : 'member',
  }
}

/** The time since the beginning of the world, by the clock of the node that starts, ms. */
function sinceBeginning({ nodes }: SwarmOptions, { node, now }: NodeStart): Instant {
  return now - (nodes.find(({ name }) => name === node)?.clockOffsetMs ?? 0)
}

function viewIn(record: unknown): View | undefined {
  return (record as { readonly view?: View } | undefined)?.view
}

/** True for a node whose cluster nobody else has joined. */
function isSingle(node: NodeName, record: unknown): boolean {
  const view = viewIn(record)
  return view?.lastId === 1 && view.voters.length === 1 && view.voters[0]?.node === node
}

/**
 * The era derived from the wall clock, on which all nodes roughly agree: it counts eighths of a second since
 * the start of the world.
 */
export function eraOfWorld({ founded }: SwarmOptions, now: Instant): number {
  return founded + Math.max(0, Math.floor(now / 125))
}

function effectOf(output: NodeOutput, path: PacketPath): Effect<Carried> {
  switch (output.kind) {
    case 'send':
      return { kind: 'send', to: output.to.node, packets: path.pack(output.packet) }
    case 'store':
      return output
    case 'stopped':
      return { kind: 'stop' }
    default:
      return { kind: 'none' }
  }
}

function engineLimitsOf(options: SwarmOptions): Partial<EngineLimits> {
  const { portion, tokensPerView, locksMax, backlogFrom, idleMs } = options
  return defined<Partial<EngineLimits>>({ portion, tokensPerView, locksMax, backlogFrom, idleMs })
}
