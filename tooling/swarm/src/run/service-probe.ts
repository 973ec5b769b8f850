import type { WorldNode } from '../base/world-node.ts'
import type { Workload } from '../client/behaviours/workload.ts'
import type { Client, ClientBehaviour, ClientLock } from '../client/contract.ts'
import { isWitness } from '../world/conditions.ts'
import { within } from '../world/within.ts'
import type { World } from '../world/world.ts'

/** At every node but the witnesses, a new client must be granted a new lock within `boundMs`. */
export function probeService(world: World): void {
  const locking = world.nodes.filter((node) => !isWitness(world, node))
  const probes = locking.map((node) => {
    const probe = createProbe(world, `probe at ${node.name}`)
    const client = world.visit(node, probe.name, probe)
    return { node, probe, client }
  })
  const { boundMs, locksMax } = world.options
  const end = world.simulation.now + boundMs
  // Clients that keep their locks, and ask again for those that are refused, can keep a small node full.
  const staysFull = ({ machine }: WorldNode): boolean =>
    world.simulation.now >= end &&
    world.isExempt('node-stays-full', { locks: machine?.engine.lockCount ?? 0, locksMax })
  const missing = (): string | undefined => {
    const waiting = probes.find(({ probe, node }) => !probe.served && !staysFull(node))
    return waiting && `${waiting.node.name} has granted no fresh lock`
  }
  within(world, { checker: 'service-returns', boundMs, missing })
  for (const { probe, client } of probes) {
    probe.stop()
    client.close()
  }
}

interface Probe extends Workload {
  readonly name: string
  readonly served: boolean
}

function createProbe(world: World, name: string): Probe {
  let served = false
  let isStopped = false
  const requestLock = (client: Client): void =>
    void client.request({
      resource: { space: 'probe', name },
      mode: 'EX',
      noQueue: false,
      useValue: false,
      notify: false,
    })
  const behaviour: ClientBehaviour = {
    onOpened: requestLock,
    onGranted(client, lock: ClientLock) {
      served = true
      client.unlock(lock, {})
    },
    onBlocking: () => undefined,
    // A node that is leaving refuses the request. It comes back as a new incarnation.
    onDenied: (client) => client.later(50, () => requestLock(client)),
    onEnded(client) {
      if (!served && !isStopped) world.redial(client)
    },
  }
  return {
    ...behaviour,
    name,
    settle: () => undefined,
    stop() {
      isStopped = true
    },
    get served(): boolean {
      return served
    },
  }
}
