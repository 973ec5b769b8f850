import { existsSync } from 'node:fs'
import { parseEnv } from 'node:util'
import { readTypedAddresses } from './address.ts'
import { readGivenFile } from './given-file.ts'

/** How the command reaches the cluster. */
export interface Access {
  readonly addresses: readonly string[]
  readonly cluster: string
  /**
   * The client token. `undefined`: the client looks for the one that a node on this machine left for its user.
   */
  readonly token: string | undefined
  /** The certificate of a private authority, in PEM. */
  readonly ca?: string
}

export interface AccessOptions {
  readonly address?: string
  readonly cluster?: string
  readonly tokenFile?: string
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

/**
 * Reads the flags, then the environment, then the file of the machine, then the defaults. An empty variable counts as
 * not set.
 */
export async function readAccess(
  { address, cluster, tokenFile }: AccessOptions,
  environment: Environment,
): Promise<Access> {
  const given = withoutEmpty({
    ...environment,
    HOLDFAST_ADDRESS: address ?? environment['HOLDFAST_ADDRESS'],
    HOLDFAST_CLUSTER: cluster ?? environment['HOLDFAST_CLUSTER'],
    HOLDFAST_CLIENT_TOKEN_FILE: tokenFile ?? environment['HOLDFAST_CLIENT_TOKEN_FILE'],
  })
  // A token is for its own cluster only, so the file and the caller never supply a half each.
  const isOwnChoice = CHOICES.some((name) => name in given)
  const ofMachine = isOwnChoice ? {} : await readMachineFile(given['HOLDFAST_CLIENT_SETTINGS'])
  const all = { ...ofMachine, ...given }
  const authority = all['HOLDFAST_TLS_CA']
  return {
    addresses: readTypedAddresses(address ?? all['HOLDFAST_ADDRESS'] ?? 'localhost'),
    cluster: all['HOLDFAST_CLUSTER'] ?? 'holdfast',
    token: await tokenIn(all),
    ...(authority === undefined
      ? {}
      : { ca: await readGivenFile('the certificate of the authority', authority) }),
  }
}

async function readMachineFile(given: string | undefined): Promise<Environment> {
  if (given === undefined && !existsSync(MACHINE_FILE)) return {}
  return withoutEmpty(parseEnv(await readGivenFile('the settings file', given ?? MACHINE_FILE)))
}

async function tokenIn(variables: Environment): Promise<string | undefined> {
  const path = variables['HOLDFAST_CLIENT_TOKEN_FILE']
  if (path === undefined) return variables['HOLDFAST_CLIENT_TOKEN']
  return (await readGivenFile('the token file', path)).trim()
}

function withoutEmpty(variables: Environment): Environment {
  return Object.fromEntries(Object.entries(variables).filter(([, value]) => Boolean(value)))
}
