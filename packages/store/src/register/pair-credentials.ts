/** What a transport needs of a register. It names no type of Node.js, because programs without those import it. */

/** The credentials of the connections from one node to another. */
export interface PairCredentials {
  /** The dialer's public key, which it presents. */
  readonly publicKey: string
  readonly token: string
  /** The pre-shared key of TLS. */
  readonly sharedKey: string
}

/** The option `peerKeys` of a socket transport, which documents the methods. */
export interface PeerKeys {
  forDial(target: { readonly address: string; readonly node?: string }): Promise<PairCredentials>
  forListener(publicKey: string): PairCredentials | undefined
  refusalOf(credentials: PairCredentials): Promise<string | undefined>
  explain(failure: string): string | undefined
}
