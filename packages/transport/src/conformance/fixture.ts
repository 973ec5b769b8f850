import type { PeerIdentity, Transport, TransportLimits } from '../transport.ts'

/** The properties that an adapter guarantees beyond the contract. The kit then tests them. */
export interface TransportCapabilities {
  /** Frames of one channel arrive in the order in which they were sent. */
  readonly ordered: boolean
  /** Every frame of a channel arrives exactly once, as long as the channel is open. */
  readonly reliable: boolean
}

/** The part that the author of an adapter writes. */
export interface TransportFixture {
  readonly capabilities: TransportCapabilities
  /** Creates a transport. All transports of one test must reach one another. */
  createTransport(
    identity: PeerIdentity,
    limits?: Partial<TransportLimits>,
  ): Transport | Promise<Transport>
  /** An address on which no process listens. Default: the address of a closed transport. */
  unusedAddress?(): string | Promise<string>
  /** Runs after each test, when the kit has closed its transports. */
  teardown?(): void | Promise<void>
}
