/** In-process transports, on a simulated network with rule-based fault injection. */
export type { MemoryNetwork, MemoryNetworkOptions } from './memory-network.ts'
export { createMemoryNetwork } from './memory-network.ts'
export type { MemoryFaults, MemoryFrame, MemoryRule } from './memory-wires.ts'
export { faultyRule } from './memory-wires.ts'
