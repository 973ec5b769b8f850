/** The subpath `machine`, only for programs of earlier releases. */
export {
  /** @deprecated Internal to Holdfast. */ createNodeMachine,
  /** @deprecated Internal to Holdfast. */ type NodeFact,
  /** @deprecated Internal to Holdfast. */ type NodeInput,
  /** @deprecated Internal to Holdfast. */ type NodeLimits,
  /** @deprecated Internal to Holdfast. */ type NodeMachine,
  /** @deprecated Internal to Holdfast. */ type NodeMachineOptions,
  /** @deprecated Internal to Holdfast. */ type NodeOutput,
  /** @deprecated Internal to Holdfast. */ nodeLanes,
  /** @deprecated Internal to Holdfast. */ type Packet,
  /** @deprecated Internal to Holdfast. */ type PacketSource,
  /** @deprecated Internal to Holdfast. */ type SessionNumber,
} from '../machine/index.ts'
