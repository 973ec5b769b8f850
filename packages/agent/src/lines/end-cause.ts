import type { LockEnd } from '@holdfast/session/internal'
import type { EndCause } from './types.ts'

const DETAILS: Readonly<Record<LockEnd['reason'], string>> = {
  asked: 'the agent has closed the session',
  'authority-lost': 'the node has lost touch with the majority of its cluster',
  'connection-lost': 'the agent has lost its node, and reached no other in time',
  continued: 'the session has failed over to another connection',
  'lockspace-left': 'the session has left the lockspace',
  'node-evicted': 'the cluster has evicted the node',
  'node-stopped': 'the node has shut down, and no other took the session over',
  refused: 'the node has refused the session',
  revoked: 'revoked by an operator',
  'session-expired': 'the node has not heard from the agent in time',
  stalled: 'the agent was paused or overloaded, and did not renew its lease in time',
}

/** Words the end of a session or lock for the program. A stall of the session is the agent's, not the program's. */
export function endCauseOf({ reason, detail = DETAILS[reason] }: LockEnd): EndCause {
  return {
    reason,
    detail: reason === 'stalled' ? detail.replace('this program', 'the agent') : detail,
  }
}
