/**
 * The parts of an embedded node that the simulator runs. They may change with any release.
 * @module
 */
export { createLocalPort } from '../gateway/local-port.ts'
export { createSessionDispatcher, type SessionDispatcher } from '../gateway/session-dispatcher.ts'
export type { DaemonNode } from '../run/create-node.ts'
export type { ToProgram } from '../thread/protocol.ts'
export { Rpc } from '../thread/rpc.ts'
export { serveNode } from '../thread/serve-node.ts'
