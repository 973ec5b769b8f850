/** What an embedded program needs of the node that runs in a thread of its process. */
import { MessageChannel } from 'node:worker_threads'
import type { Millis, NodeName } from '@holdfast/primitives'
import type { SessionPort } from '@holdfast/session/internal'
import { sharedNow } from '@holdfast/transport/timers'
import { type Dialing, dialOnce } from './dial.ts'
import type { Keepalive } from './keepalive-contract.ts'
import { SessionLink, watchRequestOf } from './thread/keepalive.ts'
import { lastTurn } from './thread/last-turn.ts'
import type { WatchRequest } from './thread/thread-messages.ts'

/** How to dial another member as the program of this one. */
export type MemberDialing = Omit<Dialing, 'tokens'>

/** The port of an embedded session. Without `keepalive`, a block costs the session its lease. */
export interface EmbeddedPort extends SessionPort {
  readonly keepalive?: Keepalive
  /** Present if the session may open links. Rejects if the program cannot dial that member. */
  readonly reach?: (node: NodeName) => Promise<MemberDialing>
}

export async function dialMember(
  dialing: MemberDialing,
  signal: AbortSignal,
): Promise<SessionPort> {
  const addresses = dialing.members?.map(({ address }) => address) ?? []
  return (await dialOnce(addresses, { ...dialing, tokens: new Map() }, signal)).port
}

/** The node's thread takes the place of the keepalive thread. `post` gives it a request. */
export function keepaliveInNode(
  mayBlockMs: Millis,
  post: (request: WatchRequest) => void,
): Keepalive {
  const turnAt = lastTurn()
  return {
    onTurn() {
      turnAt[0] = sharedNow()
    },
    watch(options, route, _, now) {
      const request = watchRequestOf(options, mayBlockMs)
      const { port1, port2: port } = new MessageChannel()
      const unused = [port1]
      post({ ...request, port })
      return new SessionLink(request.words, route, now, { newPort: () => unused.pop() })
    },
  }
}
