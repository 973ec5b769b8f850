/**
 * A whole Holdfast node. `embed` and `createNode` run one in this process.
 */

export type { EmbeddedCluster, EmbedOptions, LazyEmbedOptions, StopSignal } from './embed/embed.ts'
export { embed } from './embed/embed.ts'
export type { GatewayLimits } from './gateway/gateway.ts'
export type { NodeLimits } from './machine/index.ts'
export type { NodeErrorCode } from './options/errors.ts'
export { NodeError } from './options/errors.ts'
export type { NodeEvent } from './options/events.ts'
export type {
  NodeCredentials,
  NodeEntryOptions,
  NodeOptions,
  NodePeer,
  NodeStoreOptions,
  NodeTls,
  StoreNodeOptions,
} from './options/options.ts'
export { createNode } from './run/lazy-node.ts'
export type { LocalConnectOptions, Node, StartEnd } from './run/node.ts'
