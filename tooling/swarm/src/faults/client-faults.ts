/** Faults of the clients' processes. */
import { drawStepMs } from '../base/machine-clocks.ts'
import type { Fault } from './fault.ts'

export const clientCrash: Fault = (world, random) => {
  const { client } = random.pick(world.workingClients)
  if (!client.connected) return undefined
  // When the whole host dies, the node is not notified.
  client.crash(random.chance(2, 3) ? random.below(50) : undefined)
  return () => undefined
}

/** The machine is suspended. Its monotonic clock stops, so the client does not notice a short suspend. */
export const clientSuspend: Fault = (world, random) => {
  const { client } = random.pick(world.workingClients)
  const { timing, nodeLimits } = world.options
  const noticed = nodeLimits.sessionLeaseMs * random.pick([0.1, 0.9, 1.5])
  client.suspend(random.chance(1, 2) ? timing.guardMs : noticed)
  return () => undefined
}

export const clientClockStep: Fault = (world, random) => {
  const { client } = random.pick(world.workingClients)
  client.stepClock(drawStepMs(random, world.options.timing.promiseMs))
  return () => undefined
}

/** The process hangs and sends no pings. Its clock keeps running. */
export const clientHang: Fault = (world, random) => {
  const { client } = random.pick(world.workingClients)
  const { sessionLeaseMs } = world.options.nodeLimits
  const lengthMs = sessionLeaseMs * random.pick([0.1, 0.9, 1.5])
  client.hang(lengthMs)
  return () => undefined
}

/** The client's program blocks its event loop; its connection thread keeps running. */
export const clientBlock: Fault = (world, random) => {
  const { client } = random.pick(world.workingClients)
  client.block(world.options.nodeLimits.sessionLeaseMs * random.pick([0.5, 1.5, 3]))
  return () => undefined
}
