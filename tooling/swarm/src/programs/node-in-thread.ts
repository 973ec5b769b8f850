/** Stands in for `createNode` in a replica's thread: it leads the shipped sessions to a node of the world. */
import {
  createLocalPort,
  createSessionDispatcher,
  type DaemonNode,
  type SessionDispatcher,
} from '@holdfast/node/internal/embed'
import type { NodeInput } from '@holdfast/node/internal/machine'
import type { Random } from '@holdfast/primitives/internal'
import { exitProcess } from '../faults/store-faults.ts'
import type { World } from '../world/world.ts'
import { atExit, type ReplicaThread } from './replica-process.ts'
import { type Sockets, withoutProcess } from './sockets.ts'
import { delay } from './virtual-system.ts'

const START_POLL_MS = 20

/** `onDown` is called when the node has announced its exit. Its `close` and `leave` leave the world's node running. */
export function createNodeInThread(
  world: World,
  thread: ReplicaThread,
  { random, sockets }: { readonly random: Random; readonly sockets: Sockets },
  onDown: () => void,
): DaemonNode {
  const { node } = thread.os
  let latest: { readonly of: unknown; readonly dispatcher: SessionDispatcher } | undefined
  const dispatcher = (): SessionDispatcher => {
    if (latest === undefined || latest.of !== node.incarnation)
      latest = { of: node.incarnation, dispatcher: createDispatcher(world, thread, sockets) }
    return latest.dispatcher
  }
  const exit = (): undefined => {
    const tells = random.pick(['peers', 'peers', 'store'] as const)
    thread.os.outlive(() => exitProcess(world, node, tells, dispatcher()))
    thread.kill()
    onDown()
  }
  atExit(exit)
  const used: Partial<DaemonNode> = {
    name: node.name,
    stopped: new Promise(() => undefined),
    async openPort(): ReturnType<DaemonNode['openPort']> {
      while (node.state === 'down') await delay(START_POLL_MS)
      const ofMember = node.incarnation as string
      return createLocalPort(
        dispatcher(),
        () => undefined,
        async (member) => {
          const members = [{ node: member, address: sockets.addressOf(member) }]
          return { cluster: 'holdfast', ofMember, members, token: thread.program.padEnd(16, '.') }
        },
      )
    },
    leave: async () => undefined,
    close: async () => undefined,
    exit,
  }
  return used as DaemonNode
}

/** The shipped dispatcher, for the node's present incarnation. The world numbers all sessions itself. */
function createDispatcher(
  world: World,
  thread: ReplicaThread,
  sockets: Sockets,
): SessionDispatcher {
  const { node } = thread.os
  const { incarnation } = node
  const numbers = new Map<number, number>()
  const open = (own: number): number =>
    world.embed(node, (event) => {
      if (event.kind === 'route-lost') world.counts.lostRoutes += 1
      thread.after(0, () => dispatcher.deliver(own, [sockets.withAddresses(event)]))
    }).session
  const dispatcher = createSessionDispatcher((given) => {
    const input = given as Extract<NodeInput, { readonly session: number }>
    const session = numbers.get(input.session) ?? open(input.session)
    numbers.set(input.session, session)
    const call = input.kind === 'session-call' && { call: withoutProcess(input.call, thread) }
    world.simulation.after(0, () => {
      if (node.incarnation === incarnation) node.give({ ...input, ...call, session })
    })
    return true
  })
  return dispatcher
}
