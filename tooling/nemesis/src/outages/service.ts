import type { Port } from '../network/switch.ts'
import type { ClusterName } from '../run/args.ts'
import type { Launch } from './contender.ts'

export interface Server {
  readonly port: Port
  signal(signal: NodeJS.Signals): void
}

/** A lock service under trial. Programs try its servers in the given order. */
export interface Service {
  readonly name: ClusterName
  /** Its hosts have the ports above this one: the servers first. */
  readonly base: Port
  /** Starts the servers that do not run, and waits for a healthy cluster. The leader comes first. */
  heal(): Promise<readonly Server[]>
  /** `undefined` if the service has no holder of this kind. */
  holder(kind: string, name: string, servers: readonly Server[]): Launch | undefined
  /** A program that answers `wait NAME` with `waits` and `granted`, and `probe NAME` with `granted`. */
  rival(servers: readonly Server[], isEmbedded: boolean): Launch
  stop(): Promise<void>
}
