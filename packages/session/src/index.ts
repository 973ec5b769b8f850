/**
 * The calls and events between a client and a node, and the client side of a session. The session tracks
 * pending calls, held locks and its lease. It fails over from node to node, and has no clock or socket of its
 * own. The subpath `wire` encodes calls and events for a connection.
 */

export type { SessionInput, SessionOutput } from './contract/inputs-outputs.ts'
export { createSessionMachine } from './machine/session-machine.ts'
export { CLIENT_LIMITS } from './model/limits.ts'
export {
  lockModes,
  nameOfBytes,
  nameOfText,
  type SessionCall,
  type SessionEvent,
  textOfName,
} from './model/messages.ts'
