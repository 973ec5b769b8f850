import { MEMBER_PROGRAM } from '@holdfast/session/internal'
import type { Channel } from '@holdfast/transport'

/** What the choice needs of a channel. The simulator's connections have no more. */
type Incoming = Pick<Channel, 'close'> & {
  readonly remote: Pick<Channel['remote'], 'role' | 'node'>
}

interface Acceptors<Accepted> {
  readonly peers: { accept(channel: Accepted): void }
  readonly gateway: { accept(channel: Accepted): void }
  /** `undefined` for a node without a store. */
  readonly register: { noteClient(): boolean } | undefined
}

/**
 * Passes an incoming channel to the peers or to the gateway. The mark of this process must record a client before that
 * client gets a lease: the successor of a dead process without clients takes over at once.
 */
export function acceptChannel<Accepted extends Incoming>(
  channel: Accepted,
  { peers, gateway, register }: Acceptors<Accepted>,
): void {
  if (channel.remote.role !== 'client') peers.accept(channel)
  // The program of a member relies on its own node's lease (Z5 in `failover.md`).
  else if (channel.remote.node === MEMBER_PROGRAM) gateway.accept(channel)
  else if (register?.noteClient() !== false) gateway.accept(channel)
  else channel.close('the node cannot update its PID file in the temporary directory')
}
