import {
  CLIENT_VARIABLES,
  type ClientSettings,
  readClientSettings,
} from '@holdfast/driver/internal'
import { usageError } from '../io/exit-code.ts'
import { warnOn } from '../io/warning.ts'
import { ignoredVariables } from './ignored-variables.ts'

/** How the command reaches the cluster. */
export interface Access extends Omit<ClientSettings, 'address'> {
  readonly addresses: readonly string[]
}

export interface AccessOptions {
  readonly address?: string
  readonly cluster?: string
  readonly tokenFile?: string
  readonly json?: boolean
}

type Environment = Readonly<Record<string, string | undefined>>

/**
 * Resolves the connection settings. Precedence: flags, environment, the host's settings file, defaults. An
 * empty variable counts as unset. `warn` is called for each setting that was given but is ignored.
 */
export async function readAccess(
  { address, cluster, tokenFile, json = false }: AccessOptions,
  environment: Environment,
  warn: (sentence: string) => void = warnOn(json),
): Promise<Access> {
  const ignored = ignoredVariables(environment, [...CLIENT_VARIABLES, 'HOLDFAST_CLIENT_SETTINGS'])
  if (ignored !== undefined) warn(ignored)
  if (cluster === '') warn('--cluster is empty, and counts as not given')
  if (tokenFile === '') warn('--token-file is empty, and counts as not given')
  const given = {
    ...environment,
    ...(address !== undefined && { HOLDFAST_ADDRESS: address }),
    ...(cluster !== undefined && { HOLDFAST_CLUSTER: cluster }),
    ...(tokenFile !== undefined && { HOLDFAST_CLIENT_TOKEN_FILE: tokenFile }),
    ...(tokenFile?.trim() && { HOLDFAST_CLIENT_TOKEN: undefined }),
  }
  const onFile = (path: string, variables: Environment): void => {
    const unknown = ignoredVariables(variables, CLIENT_VARIABLES)
    if (unknown !== undefined) warn(`${path}: ${unknown}`)
  }
  const { address: typed, ...settings } = await readClientSettings(given, { warn, onFile }).catch(
    (cause: Error) => Promise.reject(usageError(cause.message, { cause })),
  )
  // That module loads the client, which `--help` does not need.
  const { readTypedAddresses } = await import('./address.ts')
  return { addresses: readTypedAddresses(address ?? typed), ...settings }
}
