import { stat } from 'node:fs/promises'
import { readPemFile, readTokenFile } from '@holdfast/driver'
import { readPlain, readVariables } from '@holdfast/primitives'
import { readGivenFile } from '../io/given-file.ts'
import { warnOn } from '../io/warning.ts'
import { readTypedAddresses } from './address.ts'
import { ignoredVariables } from './ignored-variables.ts'
import { readSettings } from './settings-file.ts'

/** How the command reaches the cluster. */
export interface Access {
  readonly addresses: readonly string[]
  readonly cluster: string
  /**
   * The client token. `undefined`: the client looks for the one that a node on this machine left for its user.
   */
  readonly token: string | undefined
  /** The file that has the token. A command that runs for long reads it again. */
  readonly tokenFile?: string
  /** The certificate of a private authority, in PEM. */
  readonly ca?: string
}

export interface AccessOptions {
  readonly address?: string
  readonly cluster?: string
  readonly tokenFile?: string
  readonly json?: boolean
}

type Environment = Readonly<Record<string, string | undefined>>

/** The variables for all users of a machine, also for those that get no environment, such as jobs of cron. */
const MACHINE_FILE = '/etc/holdfast/client.env'

/** The variables that choose a cluster. The command ignores the file of the machine when the caller sets one of them. */
const CHOICES = [
  'HOLDFAST_ADDRESS',
  'HOLDFAST_CLUSTER',
  'HOLDFAST_CLIENT_TOKEN',
  'HOLDFAST_CLIENT_TOKEN_FILE',
]

const OF_FILE = [...CHOICES, 'HOLDFAST_TLS_CA']

type Warn = (sentence: string) => void

/**
 * Reads the flags, then the environment, then the file of the machine, then the defaults. An empty variable counts as
 * not set. `warn` hears of all that was given and counts for nothing.
 */
export async function readAccess(
  { address, cluster, tokenFile, json = false }: AccessOptions,
  environment: Environment,
  warn: Warn = warnOn(json),
): Promise<Access> {
  const ignored = ignoredVariables(environment, [...OF_FILE, 'HOLDFAST_CLIENT_SETTINGS'])
  if (ignored !== undefined) warn(ignored)
  if (cluster === '') warn('--cluster is empty, and counts as not given')
  if (tokenFile === '') warn('--token-file is empty, and counts as not given')
  const given = readVariables({
    ...environment,
    HOLDFAST_ADDRESS: address ?? environment['HOLDFAST_ADDRESS'],
    HOLDFAST_CLUSTER: cluster ?? environment['HOLDFAST_CLUSTER'],
    HOLDFAST_CLIENT_TOKEN_FILE: tokenFile ?? environment['HOLDFAST_CLIENT_TOKEN_FILE'],
  })
  const all = { ...(await readMachineFile(given, warn)), ...given }
  const { HOLDFAST_TLS_CA: authority, HOLDFAST_CLIENT_TOKEN: token } = all
  const path = all['HOLDFAST_CLIENT_TOKEN_FILE']
  const ofFile = path && (await readGivenFile('the token file', path, readTokenFile))
  if (tokenFile === undefined && ofFile && token && ofFile !== token.trim()) {
    warn('HOLDFAST_CLIENT_TOKEN differs from HOLDFAST_CLIENT_TOKEN_FILE; the file counts')
  }
  return {
    addresses: readTypedAddresses(address ?? all['HOLDFAST_ADDRESS'] ?? 'localhost'),
    cluster: readPlain(all['HOLDFAST_CLUSTER'] ?? 'holdfast'),
    token: ofFile ?? token?.trim(),
    ...(path && { tokenFile: path }),
    ...(authority === undefined
      ? {}
      : { ca: await readGivenFile('the certificate of the authority', authority, readPemFile) }),
  }
}

async function readMachineFile(given: Environment, warn: Warn): Promise<Environment> {
  const named = given['HOLDFAST_CLIENT_SETTINGS']
  // A token is for its own cluster only, so the file and the caller never supply a half each.
  if (CHOICES.some((name) => name in given)) {
    const why = 'you gave an address, a token or a cluster'
    if (named !== undefined) warn(`HOLDFAST_CLIENT_SETTINGS is not read: ${why}`)
    return {}
  }
  if (named === undefined && !(await hasMachineFile(warn))) return {}
  const path = named ?? MACHINE_FILE
  const variables = readSettings(path, await readGivenFile('the settings file', path), warn)
  const ignored = ignoredVariables(variables, OF_FILE)
  if (ignored !== undefined) warn(`${path}: ${ignored}`)
  const own = readVariables(variables)
  if (OF_FILE.every((name) => !(name in own)))
    warn(`${path} has no setting, such as HOLDFAST_ADDRESS`)
  return own
}

/** In a folder that the user may not enter, nobody can tell whether the file is there. */
async function hasMachineFile(warn: Warn): Promise<boolean> {
  // On Windows any user can create that folder, and lead the commands of others to another node.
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
