import type { LaneRules } from '@holdfast/primitives'
import type { NodeInput } from './inputs.ts'

/**
 * The order in which a node handles its inputs. Inputs of peers, of the disk and of operators come first,
 * because they decide whether the node may act. Then the sessions take turns, however many calls one of them
 * sends.
 *
 * The inputs of one session keep their order, its end included: an unlock before the end must count. Only a
 * ping passes the calls of its session. Otherwise a session with many calls would look dead. A ping does
 * not pass the inputs that begin its session, because its promise depends on them.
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
    return kind === 'ping' || kind === 'ticket' || kind === 'attach'
  },
}
