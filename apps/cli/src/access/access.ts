import type { MemberSource } from '@holdfast/client/internal'
import {
  CLIENT_VARIABLES,
  type ClientSettings,
  readClientSettings,
} from '@holdfast/driver/internal'
import { readVariables } from '@holdfast/primitives/internal'
import { usageError } from '../io/exit-code.ts'
import { warnOn } from '../io/warning.ts'
import { ignoredVariables } from './ignored-variables.ts'
import { nodeVariables, tlsNodeOf } from './node-environment.ts'

/** How the command reaches the cluster. */
export interface Access extends Omit<ClientSettings, 'address'> {
  readonly addresses: readonly string[]
  /** True when the token is from settings that do not name these addresses. They get only a proof of it. */
  readonly hidesToken?: true
  /** Present if a store names the nodes. `addresses` are then those at the start. */
  readonly members?: MemberSource
}

export interface AccessOptions {
  readonly address?: string
  readonly cluster?: string
  readonly tokenFile?: string
  readonly transport?: string
  readonly transportOptions?: string
  readonly json?: boolean
  /** The URL of a store, whose record names the nodes. */
  readonly store?: string
  /**
   * What to do with nodes on other ports when no address is set. They may belong to an unrelated service, so
   * jobs and changes must not `use` them. Default: do not search.
   */
  readonly discovery?: 'use' | 'suggest' | undefined
}

type Environment = Readonly<Record<string, string | undefined>>

/**
 * Resolves the connection settings. Precedence: flags, environment, the host's settings file, defaults. An
 * empty variable counts as unset. `warn` is called for each setting that was given but is ignored.
 */
export async function readAccess(
  options: AccessOptions,
  environment: Environment,
  warn: (sentence: string) => void = warnOn(options.json ?? false),
): Promise<Access> {
  const { isNamed, ...access } = await resolveAccess(options, environment, warn)
  const isMeant = isNamed || access.token === undefined || Boolean(options.tokenFile?.trim())
  return isMeant ? access : { ...access, hidesToken: true }
}

/** `isNamed`: the environment or the settings file names the addresses. */
async function resolveAccess(
  options: AccessOptions,
  environment: Environment,
  warn: (sentence: string) => void,
): Promise<Access & { readonly isNamed?: boolean }> {
  const { address, cluster, tokenFile, store, discovery } = options
  const inherited = readVariables(environment)
  const ofNode = await nodeVariables(inherited)
  const read = [...CLIENT_VARIABLES, 'HOLDFAST_CLIENT_SETTINGS', 'HOLDFAST_STORE', ...ofNode]
  const ignored = ignoredVariables(environment, read)
  if (ignored !== undefined) warn(ignored)
  const flags = { cluster, 'token-file': tokenFile, store }
  for (const [flag] of Object.entries(flags).filter(([, value]) => value === ''))
    warn(`--${flag} is empty, and counts as not given`)
  const given = { ...environment, ...variablesOf(options) }
  let hasAddress = 'HOLDFAST_ADDRESS' in readVariables(given)
  const onFile = (path: string, variables: Environment): void => {
    hasAddress ||= 'HOLDFAST_ADDRESS' in readVariables(variables)
    const unknown = ignoredVariables(variables, CLIENT_VARIABLES)
    if (unknown !== undefined) warn(`${path}: ${unknown}`)
  }
  const { address: typed, ...settings } = await readClientSettings(given, { warn, onFile }).catch(
    (cause: Error) => Promise.reject(usageError(cause.message, { cause })),
  )
  // That module loads the client, which `--help` does not need.
  const { checkTransport, readTypedAddresses } = await import('./address.ts')
  const addresses = readTypedAddresses(address ?? typed, settings.transport !== undefined)
  await checkTransport(settings)
  // In a node's container the command asks that node, which also answers while the store is away.
  const asksOwnNode = ofNode.length > 0 && settings.transport === undefined
  const url = store || (!hasAddress && !asksOwnNode && inherited['HOLDFAST_STORE'])
  if (url && address === undefined) {
    // Settings with an address have the token of other nodes.
    return await accessByStore(url, settings, !hasAddress || Boolean(tokenFile), discovery)
  }
  if (store) warn('--store is not read: you gave --address')
  const isNamed = [undefined, inherited['HOLDFAST_ADDRESS']].includes(address)
  if (hasAddress) return { addresses, ...settings, isNamed }
  if (settings.transport) throw usageError('a custom transport needs --address or --store')
  const node = await tlsNodeOf(inherited, settings.token)
  if (node !== undefined)
    return { addresses: readTypedAddresses(node.address), ...settings, token: node.token }
  if (discovery === undefined) return { addresses, ...settings }
  const { discover } = await import('./discovery.ts')
  return {
    addresses: (await discover(settings.cluster, discovery, warn)) ?? addresses,
    ...settings,
  }
}

export function variablesOf(options: AccessOptions): Environment {
  const { address, cluster, tokenFile, transport, transportOptions } = options
  return {
    ...(transport && { HOLDFAST_TRANSPORT: transport }),
    ...(transportOptions && { HOLDFAST_TRANSPORT_OPTIONS: transportOptions }),
    ...(address !== undefined && { HOLDFAST_ADDRESS: address }),
    ...(cluster !== undefined && { HOLDFAST_CLUSTER: cluster }),
    ...(tokenFile !== undefined && {
      HOLDFAST_ACCESS_TOKEN_FILE: tokenFile,
      HOLDFAST_CLIENT_TOKEN_FILE: undefined,
    }),
    ...(tokenFile?.trim() && { HOLDFAST_ACCESS_TOKEN: undefined }),
  }
}

async function accessByStore(
  url: string,
  settings: Omit<ClientSettings, 'address'>,
  usesToken: boolean,
  discovery: AccessOptions['discovery'],
): Promise<Access> {
  const { routeByStore } = await import('./by-store.ts')
  const route = await routeByStore(url, settings.cluster, discovery === 'use')
  const { tokenFile: _, ...rest } = settings
  return { ...(usesToken ? settings : { ...rest, token: undefined }), ...route }
}
