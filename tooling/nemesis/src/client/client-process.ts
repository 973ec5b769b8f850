import type { ConnectionSettings } from './connection-settings.ts'
import { type Program, startProgram } from './program.ts'

/** The settings of a client program. */
export interface ClientSettings extends ConnectionSettings {
  /** The node on the client's own machine, which has the first address. Absent for a remote client. */
  readonly home?: string
  /** The file for the history of the client. */
  readonly history: string
  /** The socket of the store. */
  readonly store: string
  readonly seed: number
  readonly isDeaf: boolean
}

/**
 * `rest`: finish the open calls and exit. `go-home`: make further calls at the node on the client's own host,
 * and reply. `stepMs`: step the wall clock, and reply with its new reading.
 */
export type ClientCommand = 'rest' | 'go-home' | { readonly stepMs: number }

/** A client program that runs. */
export type ClientProcess = Program<ClientCommand, 'done' | number>

export function startClient(
  host: string,
  settings: ClientSettings,
  log: string,
): Promise<ClientProcess> {
  return startProgram({
    file: new URL('client.ts', import.meta.url),
    host,
    settings: settings,
    log,
  })
}
