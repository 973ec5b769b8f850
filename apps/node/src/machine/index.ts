/** The node's pure state machine. The daemon, embedded nodes and the simulator all run it. */
export type {
  NodeImpairment,
  NodeInput,
  Packet,
  PacketSource,
  SessionNumber,
} from './model/inputs.ts'
export { nodeLanes } from './model/lanes.ts'
export type { NodeMachine } from './model/machine-interface.ts'
export type { NodeLimits, NodeMachineOptions } from './model/options.ts'
export type { NodeFact, NodeOutput } from './model/outputs.ts'
export { createNodeMachine } from './node-machine.ts'
export type { StoredLog } from './reservations/log/log.ts'
