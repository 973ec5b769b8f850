/**
 * The handshake of a session. On the wire its call is named `ticket`, which has nothing to do with hand-overs.
 */

import type { SessionCall } from './messages.ts'

/** What a client offers. */
export interface Offer {
  /** 16 to 48 random letters and digits. The id of the session is its hash. */
  readonly secret: string
  /** True when the client supports session failover. */
  readonly lasts: boolean
}

/** The text of the handshake for this offer. */
export function textOfOffer({ secret, lasts }: Offer): string {
  return `v2-${lasts ? 'lasting' : 'fixed'}-${secret}`
}

/** The offer in the text of a handshake. `undefined` for any other text. */
export function offerIn(text = ''): Offer | undefined {
  const [, kind, secret] = /^v2-(lasting|fixed)-(\w{16,48})$/.exec(text) ?? []
  return secret === undefined ? undefined : { secret, lasts: kind === 'lasting' }
}

/** The name in the hello of an embedded program's link. The hello's incarnation is that of the program's node. */
export const MEMBER_PROGRAM = 'member-program'

/** Begins the secret of an administrator's session, which a full node still accepts. */
export const ADMIN_PREFIX = 'admin_'

/** True for the call that opens such a session, or attaches it to another node. */
export function isAdminHandshake(call: SessionCall): boolean {
  if (call.kind === 'attach') return call.secret.startsWith(ADMIN_PREFIX)
  return call.kind === 'ticket' && offerIn(call.ticket)?.secret.startsWith(ADMIN_PREFIX) === true
}
