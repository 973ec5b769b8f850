import type { PeerIdentity } from '@holdfast/transport'

export const tokens = {
  peer: 'the-token-of-all-peers',
  client: 'the-token-of-all-clients',
} as const

export function identity(node: string, role: PeerIdentity['role'] = 'peer'): PeerIdentity {
  return { cluster: 'c1', node, incarnation: '0123456789abcdef', role }
}

/** A busy machine may take far longer for many handshakes at once than the usual limit allows. */
export const longHandshake = { handshakeMs: 120_000 } as const
