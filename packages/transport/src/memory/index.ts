/** In-process transports, on a simulated network with rule-based fault injection. */
export { createMemoryNetwork } from './memory-network.ts'
export { faultyRule } from './memory-wires.ts'
