import type { LaneRules } from '@holdfast/primitives/internal'
import type { NodeInput } from './inputs.ts'

/**
 * Input scheduling. Inputs from peers, the disk and operators have priority, because they decide whether the
 * node may act. Sessions are then served round-robin, one queue (lane) each.
 *
 * A session's inputs stay in order, including its end: an unlock sent before the end must take effect. Pings
 * overtake the session's calls, or a session with a long backlog would look dead. They do not overtake the
 * inputs that set up the session, because its lease depends on those.
 */
export const nodeLanes: LaneRules<NodeInput> = {
  laneOf(input) {
    switch (input.kind) {
      case 'session-call':
      case 'session-opened':
      case 'session-quota':
      case 'session-revoked':
      case 'session-token':
      case 'locks-withheld':
      case 'session-gone':
        return input.session
      default:
        return undefined
    }
  },
  overtakes(input) {
    if (input.kind !== 'session-call') return input.kind === 'session-opened'
    const { kind } = input.call
    return kind === 'ping' || kind === 'ticket' || kind === 'attach' || kind === 'link'
  },
}
