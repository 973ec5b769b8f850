import type { View } from '@holdfast/membership'
import type { NodeInput, NodeMachine, NodeOutput } from '@holdfast/node/machine'
import { createNodeMachine, nodeLanes } from '@holdfast/node/machine'
import type { Instant, NodeName } from '@holdfast/primitives'
import type { Effect, Program } from '@holdfast/simulator'
import type { Addresses } from './addresses.ts'
import { asNextRelease } from './next-release.ts'
import type { NodeSetup, SwarmOptions } from './options.ts'
import { type Carried, createPacketPath, type PacketPath } from './packet-path.ts'

/** The same composition of machines as in production, for the simulator. */
export function createNodeProgram(
  options: SwarmOptions,
  addresses: Addresses,
): Program<NodeInput, NodeOutput, Carried, NodeMachine> {
  const path = createPacketPath(options)
  const ofNextRelease = new Set<NodeName>()
  let isFounded = false
  return {
    create({ node, incarnation, record, random, now }) {
      addresses.started({ node, incarnation })
      ofNextRelease.delete(node)
      if (options.mixed && random.fork('release').chance(1, 2)) ofNextRelease.add(node)
      const own = options.nodes.find(({ name }) => name === node)
      // The list leaves out machines that do not exist yet. The operator of a single node lists nobody.
      const others = options.nodes.filter(
        ({ name, startsAtMs }) =>
          name !== node &&
          !isSingle(record) &&
          (startsAtMs < Number.POSITIVE_INFINITY || addresses.isKnown(name)),
      )
      const joins = options.joinsLater && isFounded && viewIn(record) === undefined
      return createNodeMachine({
        membership: {
          cluster: 'swarm',
          self: { node, incarnation, address: addresses.of(node), votes: own?.votes ?? 0 },
          genesis: joins ? [] : options.genesis,
          listenMs: 2 * options.timing.heartbeatMs,
          inMemory: options.inMemory,
          seeds: others.map(({ name }) => ({ node: name, address: addresses.of(name) })),
          ...(options.tieBreaker === undefined ? {} : { tieBreaker: options.tieBreaker }),
          // An existing cluster has agreed on a timing, which an operator may have changed.
          ...(isFounded ? {} : { timing: options.timing }),
          record,
          random,
          founded: options.founded + timeOfDay(now, own),
          fencing: options.fencing,
          joinAs: own?.witness === true ? 'witness' : 'member',
        },
        limits: options.nodeLimits,
        engineLimits: { portion: options.portion, tokensPerView: options.tokensPerView },
      })
    },
    effect(output, node) {
      if (output.kind === 'observed' && output.fact.kind === 'installed') isFounded = true
      if (output.kind === 'send' && !addresses.isReachable(node, output.to)) return { kind: 'none' }
      if (output.kind !== 'send' || !ofNextRelease.has(node)) return effectOf(output, path)
      return effectOf({ ...output, packet: asNextRelease(output.packet) }, path)
    },
    tick: () => ({ kind: 'tick' }),
    // So views, calls and crashes come in the middle of a step of recovery, as they do with millions of locks.
    portionMs: ({ recovery }) => (recovery.isBusy() ? options.timerLateMs : 0),
    lanes: nodeLanes,
    received(from, carried, node) {
      addresses.heard(node, from)
      return path.unpack(carried).map((packet) => ({ kind: 'packet', from, packet }))
    },
    stored: (write) => ({ kind: 'stored', write }),
    storeFailed: (write, reason) => ({ kind: 'store-failed', write, reason }),
  }
}

function viewIn(record: unknown): View | undefined {
  return (record as { readonly view?: View } | undefined)?.view
}

/** True for a node whose cluster nobody else has joined. */
function isSingle(record: unknown): boolean {
  const view = viewIn(record)
  return view?.lastId === 1 && view.voters.length === 1
}

/**
 * The time of day, which all nodes know well enough: in eighths of a second since the beginning of the world.
 */
function timeOfDay(now: Instant, own: NodeSetup | undefined): number {
  return Math.max(0, Math.floor((now - (own?.clockOffsetMs ?? 0)) / 125))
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
