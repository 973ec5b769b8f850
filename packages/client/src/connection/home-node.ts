/** What an embedded program needs of its own node to have branches (Z1 to Z4 in `moves.md`). */
import { MessageChannel, type MessagePort } from 'node:worker_threads'
import type { NodeName } from '@holdfast/primitives'
import type { SessionPort } from '@holdfast/session/internal'
import { type Dialing, dialOnce } from './dial.ts'
import type { Keepalive } from './keepalive-contract.ts'
import { SessionLink } from './thread/keepalive.ts'
import type { SharedSessionParts } from './thread/thread-messages.ts'

/** How to dial another member as the program of this one. */
export type MemberDialing = Omit<Dialing, 'tokens'>

/** A branch, as the node's thread needs to know it. `host` is the incarnation of the branch's node. */
export type Pin = Omit<SharedSessionParts, 'port'> & { readonly host: string }

/** The node of an embedded program, in the incarnation that has the primary session. */
export interface HomeNode {
  /** Rejects if the program cannot dial that member. */
  reach(node: NodeName): Promise<MemberDialing>
  /** Opens the port to which a branch fails over. */
  openPort(): Promise<SessionPort>
  /** Pins a branch until `port` closes. Must reach the node before later calls of the primary session. */
  pin(pin: Pin, port: MessagePort): void
}

/** The port of a primary session. */
export interface PortWithHome extends SessionPort {
  readonly home?: HomeNode
}

export async function dialMember(
  home: HomeNode,
  node: NodeName,
  signal: AbortSignal,
): Promise<SessionPort> {
  const dialing = await home.reach(node)
  const addresses = dialing.members?.map(({ address }) => address) ?? []
  return (await dialOnce(addresses, { ...dialing, tokens: new Map() }, signal)).port
}

/** Pins a branch, and shares its ledger with the node's thread, which takes the place of the keepalive thread. */
export function pinAt(home: HomeNode, host: string): Keepalive {
  return {
    onTurn: () => undefined,
    watch({ offer, introduction, limits }, route, _, now) {
      const { port1, port2 } = new MessageChannel()
      const shared = {
        ofSession: new Int32Array(new SharedArrayBuffer(12)),
        ofProgram: new Int32Array(new SharedArrayBuffer(8)),
        secret: offer?.secret ?? '',
        introduction,
        limits,
      }
      home.pin({ ...shared, host }, port2)
      return new SessionLink({ ...shared, port: port1 }, route, now)
    },
  }
}
