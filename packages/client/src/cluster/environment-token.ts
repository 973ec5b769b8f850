/**
 * Decides whether the access token in the environment is meant for the program's addresses, and warns when it
 * is not used.
 */
import { readClientSettings, TOKEN_VARIABLES, tokenSourceOf } from '@holdfast/driver/internal'
import { readPlain, readVariables } from '@holdfast/primitives/internal'
import { ConnectError } from '../base/errors.ts'
import { isAddress, isLocalAddress, readAddresses } from '../connection/addresses.ts'
import type { ConnectOptions } from './connect-options.ts'
import { warnOfSettings } from './settings.ts'

type Open<Result> = (options: ConnectOptions) => Promise<Result>
type Variables = Readonly<Record<string, string>>

const OTHERS = ['HOLDFAST_ADDRESS', 'HOLDFAST_CLUSTER', 'HOLDFAST_TLS_CA']
const INSTEAD = 'This program uses the token that the node has left for its own account'

/**
 * Opens the session. Without the option `token` it uses the environment's token, but never that of the
 * host-wide settings file.
 */
export async function withEnvironmentToken<Result>(
  addresses: readonly string[],
  options: ConnectOptions,
  open: Open<Result>,
): Promise<Result> {
  if (options.token !== undefined) return await open(options)
  const entries = [...TOKEN_VARIABLES, ...OTHERS].map((name) => [name, process.env[name]])
  const variables = readVariables(Object.fromEntries(entries))
  const name = TOKEN_VARIABLES.find((one) => one in variables)
  if (name === undefined) return await open(options)
  const other = otherPurpose(addresses, options, variables)
  if (other !== undefined)
    return await openWithout(`${name} is not used, as ${other}`, options, open)
  const own = await withToken(options, variables)
  return await open(own).catch(noting(`the token is that of ${name}`))
}

/** Why the token is not for these nodes. `undefined` when the environment names no others. */
function otherPurpose(
  addresses: readonly string[],
  { cluster = 'holdfast', transport }: ConnectOptions,
  { HOLDFAST_ADDRESS: list, HOLDFAST_CLUSTER: named }: Variables,
): string | undefined {
  if (named !== undefined && readPlain(named) !== cluster)
    return `HOLDFAST_CLUSTER names another cluster than "${cluster}"`
  if (list === undefined) return undefined
  const isCustom = transport !== undefined
  const [isValid, keyOf] = isCustom ? [Boolean, String] : [isAddress, endpointOf]
  const meant = readAddresses(list, isCustom).filter(isValid).map(keyOf)
  const unlisted = addresses.filter(isValid).find((one) => !meant.includes(keyOf(one)))
  return unlisted && `HOLDFAST_ADDRESS does not name ${unlisted}`
}

/** Omits the scheme, because a node accepts all protocols on one port. */
function endpointOf(address: string): string {
  const { protocol, hostname, port, pathname } = new URL(address)
  const host = isLocalAddress(address) ? '' : hostname
  return `${host}:${port || (protocol === 'ws:' ? 80 : 443)}${pathname.replace(/\/$/, '')}`
}

async function withToken(options: ConnectOptions, variables: Variables): Promise<ConnectOptions> {
  const { tls } = options
  const environment = {
    ...variables,
    ...((tls?.ca ?? tls?.caFile) !== undefined && { HOLDFAST_TLS_CA: '' }),
  }
  const { ca, caFile, ...settings } = await readClientSettings(environment, {
    warn: warnOfSettings,
  })
  const token = tokenSourceOf(settings) ?? ''
  // Without that variable nothing says whom the token is for, so these addresses get only a proof of it.
  const hidden = !('HOLDFAST_ADDRESS' in variables) && { hidesToken: true }
  return { ...options, token, tls: { ...tls, ...(ca && caFile && { ca, caFile }), ...hidden } }
}

async function openWithout<Result>(
  why: string,
  options: ConnectOptions,
  open: Open<Result>,
): Promise<Result> {
  const opened = await open(options).catch(noting(`${why}; the option \`token\` always counts`))
  warnOfSettings(`${why}. ${INSTEAD}, with all rights.`)
  return opened
}

/** Adds the note to an error that a token may have caused. */
function noting(note: string): (error: unknown) => never {
  return (error) => {
    if (!ConnectError.is(error)) throw error
    const { attempts, cause } = error
    const last = attempts.findLast(({ code }) => code === 'refused' || code === 'failed')
    const noted = attempts.map((one) =>
      one === last ? { ...one, detail: `${one.detail} (${note})` } : one,
    )
    throw last === undefined ? error : new ConnectError(noted, cause ? { cause } : undefined)
  }
}
