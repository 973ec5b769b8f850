/**
 * Reads the connection settings of a program or the CLI: from the environment, or else from the host-wide
 * settings file.
 */

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { messageOf, readPlain, readVariables } from '@holdfast/primitives/internal'
import type { TransportModule } from '@holdfast/transport'
import { readSettings } from './settings-file.ts'
import { readPath, readPemFile, readTextFile, readTokenFile } from './text-file.ts'

/** How a client reaches the cluster. */
export interface ClientSettings {
  /** The nodes, as they were typed. */
  readonly address: string
  readonly cluster: string
  /** `undefined`: the client looks for the token that a node on this machine left for its user. */
  readonly token: string | undefined
  /** The file that has the token. A client that runs for long reads it again. */
  readonly tokenFile?: string
  /** The certificate of a private CA, in PEM. */
  readonly ca?: string
  /** The absolute path of the file that has it. */
  readonly caFile?: string
  readonly transport?: TransportModule
}

type Environment = Readonly<Record<string, string | undefined>>

/** Receives warnings about ignored settings. */
export interface SettingsListener {
  /** Receives a human-readable warning. */
  warn(sentence: string): void
  /** Gets all variables of the settings file, also the unknown ones. */
  onFile?(path: string, variables: Environment): void
}

/** The variables for all users of a machine, also for those that get no environment, such as jobs of cron. */
const MACHINE_FILE = '/etc/holdfast/client.env'
const SETTINGS_FILE = { bytesMax: 64 * 1_024 }

/** The first of these that is set gives the token. A node reads the last two as well, as its client token. */
export const TOKEN_VARIABLES: readonly string[] = [
  'HOLDFAST_ACCESS_TOKEN_FILE',
  'HOLDFAST_ACCESS_TOKEN',
  'HOLDFAST_CLIENT_TOKEN_FILE',
  'HOLDFAST_CLIENT_TOKEN',
]

/** The variables that select a cluster. The host-wide file is ignored when the caller sets any of them. */
const CHOICES = ['HOLDFAST_ADDRESS', 'HOLDFAST_CLUSTER', ...TOKEN_VARIABLES.toSorted()]

/** The variables that a settings file may have. */
export const CLIENT_VARIABLES: readonly string[] = [
  ...CHOICES,
  'HOLDFAST_TLS_CA',
  'HOLDFAST_TRANSPORT',
  'HOLDFAST_TRANSPORT_OPTIONS',
]

/** An empty variable counts as not set. Rejects with `TypeError` for a file that cannot be used. */
export async function readClientSettings(
  environment: Environment,
  listener: SettingsListener,
): Promise<ClientSettings> {
  const given = readVariables(environment)
  const all = { ...(await readMachineFile(given, listener)), ...given }
  const name =
    TOKEN_VARIABLES.find((one) => one in all)?.replace(/_FILE$/, '') ?? 'HOLDFAST_ACCESS_TOKEN'
  const { HOLDFAST_TLS_CA: authority, [name]: token, [`${name}_FILE`]: path } = all
  const ofFile = path && (await readGiven('the token file', path, readTokenFile))
  if (ofFile && token && ofFile !== token.trim()) {
    listener.warn(`${name} differs from ${name}_FILE; the file counts`)
  }
  const ca =
    authority && (await readGiven('the certificate of the authority', authority, readPemFile))
  return {
    address: all['HOLDFAST_ADDRESS'] ?? 'localhost',
    cluster: readPlain(all['HOLDFAST_CLUSTER'] ?? 'holdfast'),
    token: ofFile ?? token?.trim(),
    ...(path && { tokenFile: path }),
    ...(ca && { ca, caFile: resolve(readPath(authority)) }),
    ...transportIn(all),
  }
}

function transportIn(variables: Environment): Pick<ClientSettings, 'transport'> {
  const { HOLDFAST_TRANSPORT: module, HOLDFAST_TRANSPORT_OPTIONS: text } = variables
  if (module === undefined && text === undefined) return {}
  if (module === undefined) throw new TypeError('the options of a transport need its module')
  const options = readJsonObject(text ?? '{}')
  if (options === undefined) throw new TypeError('the options of a transport must be a JSON object')
  return { transport: { module: readPath(module), options } }
}

/** `undefined` for any other text. The parser's message would show the text, which may hold a password. */
export function readJsonObject(text: string): object | undefined {
  try {
    return text.trimStart().startsWith('{') ? JSON.parse(text) : undefined
  } catch {
    return undefined
  }
}

/** The token of the settings. For a file, a function that reads it again, so that the token may change. */
export function tokenSourceOf({
  token,
  tokenFile,
}: Pick<ClientSettings, 'token' | 'tokenFile'>): string | (() => Promise<string>) | undefined {
  if (token === undefined || tokenFile === undefined) return token
  const path = readPath(tokenFile)
  return async () => {
    try {
      // A pipe gives its token only once.
      return (await stat(path)).isFile() ? await readTokenFile(path) : token
    } catch {
      // The file is being replaced.
      return token
    }
  }
}

async function readMachineFile(
  given: Environment,
  { warn, onFile }: SettingsListener,
): Promise<Environment> {
  const named = given['HOLDFAST_CLIENT_SETTINGS']
  // A token is meant for one cluster only, so settings from the file and from the caller are never mixed.
  if (CHOICES.some((name) => name in given)) {
    const why = 'you gave an address, a token or a cluster'
    if (named !== undefined) warn(`HOLDFAST_CLIENT_SETTINGS is not read: ${why}`)
    return {}
  }
  if (named === undefined && !(await hasMachineFile(warn))) return {}
  const path = named ?? MACHINE_FILE
  const variables = readSettings(
    path,
    await readGiven('the settings file', path, () => readTextFile(path, SETTINGS_FILE)),
    warn,
  )
  onFile?.(path, variables)
  const own = readVariables(variables)
  if (CLIENT_VARIABLES.every((name) => !(name in own)))
    warn(`${path} has no setting, such as HOLDFAST_ADDRESS`)
  return own
}

/** Warns if it cannot tell, as when the user may not enter the directory. */
async function hasMachineFile(warn: SettingsListener['warn']): Promise<boolean> {
  // On Windows any user can create that directory, and redirect other users' commands to another node.
  if (process.platform === 'win32') return false
  try {
    await stat(MACHINE_FILE)
    return true
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    if (code !== 'ENOENT' && code !== 'ENOTDIR') warn(`the settings file is not read: ${message}`)
    return false
  }
}

/** `what` says what the file is, for the error. */
async function readGiven(what: string, path: string, read: typeof readTextFile): Promise<string> {
  try {
    return await read(path)
  } catch (cause) {
    const detail = messageOf(cause)
    const named = detail.includes(path.trim()) ? what : `${what} ${path}`
    throw new TypeError(`${named} cannot be read: ${detail}`, { cause })
  }
}
