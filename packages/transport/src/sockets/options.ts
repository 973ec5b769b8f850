/**
 * The options shared by the socket transports, including TLS and authentication tokens, and the validation of
 * those tokens.
 */
import { invariant } from '@holdfast/primitives/internal'
import type {
  DialTarget,
  PeerIdentity,
  PeerRole,
  Transport,
  TransportLimits,
} from '../transport.ts'
import type { AdmissionLimits } from './admission.ts'

/** The secrets that let a process open a channel: one for peers, another one for clients. */
export interface Tokens {
  /** The secret of peers. At least 16 characters. */
  readonly peer?: string
  /** The secret of clients. It must differ from that of the peers. Without it the listener refuses clients. */
  readonly client?: string
  /** A second token that the listener accepts during a token rotation. The dialer never uses it. */
  readonly sparePeer?: string | undefined
  readonly spareClient?: string | undefined
  /**
   * Returns further tokens of clients, each with a name. The listener asks at each connection, so the tokens may change.
   * A channel has the name in `tokenName`. These tokens must follow the same rules, which the transport does not check.
   */
  readonly namedClients?: (() => ReadonlyMap<string, string>) | undefined
}

/** The tokens that the listener accepts for a role. */
export function tokensOf(tokens: Tokens, role: PeerRole): readonly string[] {
  const spare = role === 'peer' ? tokens.sparePeer : tokens.spareClient
  return [tokens[role], spare].filter((token) => token !== undefined)
}

/** Certificates in PEM form. The transport uses TLS 1.3 and no older version. */
export interface TlsSettings {
  /** The certificate of this process with its chain, and its key. Listeners need them, and so do peers. */
  readonly cert?: string | Uint8Array
  readonly key?: string | Uint8Array
  /**
   * The certificate authority. With it, peers use mutual TLS: both need a certificate from this CA, besides
   * the token.
   */
  readonly ca?: string | Uint8Array
}

/** The credentials of the connections from one peer to another. */
export interface PairCredentials {
  /** The dialer's public key, which it presents. */
  readonly publicKey: string
  readonly token: string
  /** The pre-shared key of TLS. */
  readonly sharedKey: string
}

/** Derives the credentials of each pair of peers from their keys. The register of a store has one. */
export interface PeerKeys {
  /** Rejects when the key of the target is unknown. */
  forDial(target: DialTarget): Promise<PairCredentials>
  /** What a dialer that presents this key must know. */
  forListener(publicKey: string): PairCredentials | undefined
  /** Why a dialer that has proved these credentials is not admitted, if it is not. Never rejects. */
  refusalOf(credentials: PairCredentials): Promise<string | undefined>
  /** Gets the message of each failed dial, and may return its cause. */
  explain(failure: string): string | undefined
}

/** A connection that was refused, for logs and counters. */
export interface Refusal {
  /** The address of the socket, or `unknown`. */
  readonly from: string
  readonly reason: string
}

/** This process's identity, and whom it admits. */
export interface SocketTransportOptions {
  readonly identity: PeerIdentity
  /** Where to listen. Port 0 means any free port. `listen` fails without this or `socketPath`. */
  readonly listen?: { readonly host: string; readonly port: number }
  /** The absolute path of a Unix socket to listen on, besides or instead of a port. That socket has no TLS. */
  readonly socketPath?: string | undefined
  readonly tokens: Tokens
  readonly tls?: TlsSettings
  /**
   * For TLS without certificates, where `tls` is absent: returns a key that all processes have. It must be random, with
   * 32 to 256 characters. The transport asks at each connection, as it does for `tokens`.
   */
  readonly sharedKey?: () => string
  /**
   * Takes the place of `tokens.peer` where that is absent, and of `tls` where that is absent beyond loopback. Without
   * `tokens.peer`, a client with a known key counts as one with `tokens.client`.
   */
  readonly peerKeys?: PeerKeys | undefined
  /**
   * Over `wss://`, proves the token in place of sending it, as all other protocols do. That takes two requests, which
   * a balancer must give to the same listener. Default false.
   */
  readonly hidesToken?: boolean | undefined
  /**
   * The address to which `listen` resolves. Set it when others reach this process under another address than
   * the one it listens on. Default: made of host and port.
   */
  readonly advertise?: string
  /**
   * Allows connections to other machines without TLS. Anyone on the network path can then read the tokens and
   * frames. Only for networks that are encrypted by other means. Default false.
   */
  readonly allowInsecure?: boolean
  readonly limits?: Partial<TransportLimits>
  readonly admission?: Partial<AdmissionLimits>
  /** Called for each connection that was refused. Must not throw. */
  readonly onRefusal?: (refusal: Refusal) => void
}

/** The subprotocol of each role. The token then proves the role. */
export const SUBPROTOCOLS: Readonly<Record<PeerRole, string>> = {
  peer: 'holdfast.v1',
  client: 'holdfast-client.v1',
}

/** The role that a dialer asks for with this subprotocol. */
export function roleOf(subprotocol: string | undefined): PeerRole | undefined {
  if (subprotocol === SUBPROTOCOLS.peer) return 'peer'
  return subprotocol === SUBPROTOCOLS.client ? 'client' : undefined
}

const TOKEN_LENGTH_MIN = 16

/** Checks the tokens in the options. Throws an error that says what is wrong. */
export function checkTokens(tokens: Tokens): void {
  const [ofPeers, ofClients] = [tokensOf(tokens, 'peer'), tokensOf(tokens, 'client')]
  for (const token of [...ofPeers, ...ofClients]) {
    invariant(token.length >= TOKEN_LENGTH_MIN, 'a token has at least 16 characters')
    invariant(/^[\x21-\x7e]+$/.test(token), 'a token is made of visible ASCII characters')
  }
  invariant(
    !ofPeers.some((token) => ofClients.includes(token)),
    'the token of clients differs from the token of peers, or a client could speak as a peer',
  )
}

/** A transport whose certificates can be replaced while it runs. */
export interface RenewableTransport extends Transport {
  /**
   * Uses these certificates for new connections. Open ones stay. Throws, and changes nothing, when the key does not
   * fit, or when other parts are given than at the start.
   */
  renewTls(tls: TlsSettings): void
  /** Connects to its own port and socket. Rejects unless they accept a connection. */
  checkListener(): Promise<void>
}
