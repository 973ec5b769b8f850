/** The settings of a node, grouped by when the node needs them. `setting.ts` has the schema and the help text of each. */
import type { Level } from './log-messages.ts'

/** Another node, with its address and its votes. */
export interface PeerSetting {
  readonly node: string
  readonly address: string
  readonly votes: number
}

/** Startup: the node's identity, listen addresses and peers. */
interface StartSettings {
  readonly name: string
  readonly cluster: string
  readonly host: string
  readonly port: number
  readonly socketPath?: string
  readonly advertise?: string
  readonly transport?: string
  readonly transportOptions?: object
  readonly httpHost: string
  readonly httpPort?: number
  readonly dataDir?: string
  readonly peers: readonly PeerSetting[]
}

/** Bootstrapping or joining a cluster. */
interface EntrySettings {
  readonly join: boolean
  readonly quickStart: boolean
  readonly votes: number
  readonly weight: number
  readonly witness: boolean
  readonly tieBreaker?: string
  readonly votersMax?: number
  readonly timing?: 'default' | 'fast' | 'wan'
  readonly sessionTimeoutMs?: number
}

/** Store-backed membership. */
interface StoreSettings {
  /** A URL, which may hold a password. */
  readonly store?: string
  readonly outageMs?: number
  readonly singleNodeOutageMs?: number
  readonly exclusiveName?: boolean
  readonly serviceAddress?: string
  /** Settings left unset, which the node chooses itself. Their values in this object are ignored. */
  readonly chosenByNode?: readonly ('host' | 'port')[]
}

/** Authentication of new connections. */
interface TokenSettings {
  readonly clientToken?: string
  readonly peerToken?: string
  /** Ignored if `clientToken` is set. */
  readonly clientTokenFile?: string
  /** Ignored if `peerToken` is set. */
  readonly peerTokenFile?: string
  readonly secondaryClientToken?: string
  readonly secondaryPeerToken?: string
  /** The node reads this file at its start, when it changes, and at each SIGHUP. */
  readonly accessFile?: string
}

/** The node reads these files at its start, when they change, and at each SIGHUP. */
export interface TlsSettings {
  readonly tlsCert?: string
  readonly tlsKey?: string
  readonly tlsCa?: string
}

/** Runtime limits and logging. */
interface RunSettings {
  readonly sessionLeaseMs: number
  readonly locksMax?: number
  readonly log: 'text' | 'json'
  readonly logLevel: Level
}

/** Graceful shutdown. */
interface StopSettings {
  readonly shutdownTimeoutMs: number
  readonly permanent: boolean
}

/** The settings of a node, from all sources. Each key is also the name of a flag, so the groups do not nest. */
export interface NodeSettings
  extends StartSettings,
    EntrySettings,
    StoreSettings,
    TokenSettings,
    TlsSettings,
    RunSettings,
    StopSettings {}
