/**
 * A program embedded in a node's process. It uses that node's clock, and takes uncontended locks
 * synchronously.
 */
import { type Cluster, type ClusterOptions, createCluster } from '@holdfast/client'
import { createGuardedClock } from '@holdfast/client/internal'
import type { NodeInput, NodeMachine } from '@holdfast/node/internal/machine'
import type { Instant } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import type { SessionPort } from '@holdfast/session/internal'
import type { WorldNode } from '../base/world-node.ts'
import { clocksOf } from '../faults/clock-faults.ts'
import type { World } from '../world/world.ts'
import { currentProcess } from './process.ts'
import { withoutProcess } from './sockets.ts'

/** Does what `connect` of a node does. */
export function connectEmbedded(
  world: World,
  node: WorldNode,
  options: Omit<ClusterOptions, 'openPort'>,
): Promise<Cluster> {
  const { clocks } = clocksOf(world, node)
  const clock = createGuardedClock(clocks, clocks.wall)
  return createCluster({ ...options, clock, openPort: async () => openPort(world, node) })
}

function openPort(world: World, node: WorldNode): SessionPort {
  const process = currentProcess()
  const unread: SessionEvent[] = []
  let unhandled = 0
  let shortcuts = 0
  let read: (() => void) | undefined
  const { session, show } = world.embed(node, (event) => {
    if (unread.push(event) === 1) process.after(0, () => read?.())
  })
  // The program numbers its own calls from 1.
  const nextCall = (): number => {
    shortcuts += 1
    return -shortcuts
  }
  const give = (input: NodeInput): void => {
    unhandled += 1
    world.simulation.after(0, () => {
      unhandled -= 1
      if (!process.isKilled) node.give(input)
    })
  }
  // A real node gives a program its events within the turn, so none waits while the program runs.
  const engine = (now: Instant): NodeMachine['engine'] | undefined =>
    unread.length + unhandled === 0 && node.machine?.allowsDirectCalls(now) === true
      ? node.machine.engine
      : undefined
  give({ kind: 'session-opened', session, label: process.program, isEmbedded: true })
  return {
    shortcut: {
      grantNow(request, now) {
        const token = engine(now)?.grantNow(session, request, now)
        const flags = { noQueue: false, useValue: false, alone: true }
        if (token !== undefined) show({ kind: 'request', call: nextCall(), ...request, ...flags })
        return token
      },
      freeNow(lock, now) {
        const isFreed = engine(now)?.freeNow(session, lock, now) === true
        if (isFreed) show({ kind: 'unlock', call: nextCall(), lock })
        return isFreed
      },
    },
    send: (call) => give({ kind: 'session-call', session, call: withoutProcess(call, process) }),
    receive(events) {
      read = () => events.onEvents(unread.splice(0))
    },
    close() {
      read = undefined
      give({ kind: 'session-gone', session, isDead: true })
    },
  }
}
