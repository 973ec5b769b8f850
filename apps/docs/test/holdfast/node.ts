export type {
  EmbeddedCluster,
  EmbedOptions,
  GatewayLimits,
  LocalConnectOptions,
  Node,
  NodeCredentials,
  NodeEntryOptions,
  NodeErrorCode,
  NodeEvent,
  NodeLimits,
  NodeOptions,
  NodePeer,
  NodeStoreOptions,
  NodeTls,
  StopSignal,
  StoreNodeOptions,
} from '@holdfast/node'
export { createNode, embed, NodeError } from '@holdfast/node'
