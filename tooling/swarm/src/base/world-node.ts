import type { NodeInput, NodeMachine, NodeOutput } from '@holdfast/node/internal/machine'
import type { SimNode } from '@holdfast/simulator/internal'

export type WorldNode = SimNode<NodeInput, NodeOutput, NodeMachine>
