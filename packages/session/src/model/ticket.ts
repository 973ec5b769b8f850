/**
 * A client names its version in the text of its call `ticket`, which nodes of every release accept. A node of version 1
 * would end the connection at a new kind of call, and would refuse a second subprotocol.
 */

/** What a client of version 2 offers. */
export interface Offer {
  /** 16 to 48 random letters and digits. The id of the session is its hash. */
  readonly secret: string
  /** True when the client supports session failover. */
  readonly lasts: boolean
}

/** The text of the call `ticket` for this offer. */
export function ticketOf({ secret, lasts }: Offer): string {
  return `v2-${lasts ? 'lasting' : 'fixed'}-${secret}`
}

/** The offer in the text of a ticket. `undefined` for a client of version 1. */
export function offerIn(ticket = ''): Offer | undefined {
  const [, kind, secret] = /^v2-(lasting|fixed)-(\w{16,48})$/.exec(ticket) ?? []
  return secret === undefined ? undefined : { secret, lasts: kind === 'lasting' }
}

/**
 * The secret of a direct session (branch). It embeds the primary session's secret, so any node can tell whose
 * branch it is.
 */
export function secretOfBranch(first: string, number: number): string {
  return `b${number}_${first}`
}

/** The secret of the program's primary session. `undefined` if this session is not a branch. */
export function firstSecretIn(secret: string): string | undefined {
  return /^b\d+_([\da-f]{32})$/.exec(secret)?.[1]
}
