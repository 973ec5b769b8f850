/** The pure machine of a node. The daemon, embedded nodes and the simulator all run it. */
export type { NodeInput, Packet, PacketSource, SessionNumber } from './inputs.ts'
export { nodeLanes } from './lanes.ts'
export type { NodeMachine } from './machine-interface.ts'
export { createNodeMachine } from './node-machine.ts'
export type { NodeLimits, NodeMachineOptions } from './options.ts'
export type { NodeFact, NodeOutput } from './outputs.ts'
