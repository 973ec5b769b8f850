/** Reads the parameters of a URL that concern TLS. Each `sslmode` means what it means to `pg`. */
import { createPrivateKey } from 'node:crypto'
import tls, { type ConnectionOptions, type SecureContext, type SecureVersion } from 'node:tls'
import { StoreSetupError } from '@holdfast/store'
import { certificateIn, checkServerIdentity, followFiles, orRefuse } from '@holdfast/store/internal'

type Parameters = Readonly<Record<string, string | undefined>>
type Files = Partial<Record<(typeof FILES)[number], Buffer>>

const FILES = ['sslrootcert', 'sslcert', 'sslkey', 'sslidentity', 'sslcrl'] as const
const DETAILS = ['sslpassword', 'sslaccept', 'ssl_min_protocol_version', 'ssl_max_protocol_version']
export const TLS_PARAMETERS: readonly string[] = [
  ...FILES,
  ...DETAILS,
  ...['ssl', 'sslmode', 'uselibpqcompat'],
]

/** `undefined` when the URL leaves TLS to the pool and the environment. */
export function modeOf(given: Parameters): string | undefined {
  const { sslmode, ssl, sslnegotiation } = given
  if (sslmode) return sslmode
  if (FILES.some((name) => given[name])) return 'verify-full'
  if (ssl === '0' || ssl === 'false') return 'disable'
  if (ssl === 'no-verify') return ssl
  return ssl || sslnegotiation === 'direct' ? 'verify-full' : undefined
}

/** The given parameters that have no effect, because the URL does not switch TLS on. */
export function unusedTlsParameters(given: Parameters): readonly string[] {
  const isOn = (modeOf(given) ?? 'disable') !== 'disable'
  return isOn ? [] : [...FILES, ...DETAILS].filter((name) => given[name])
}

/** Supplies the `ssl` option for each new connection, and follows a renewal of the files. */
export function tlsOf(given: Parameters, mode: string): () => Promise<ConnectionOptions | false> {
  if (mode === 'disable') return async () => false
  const checks = checksOf(given, mode)
  let current: (() => Promise<SecureContext>) | undefined
  return async () => {
    current ??= followFiles((read) => contextOf(readFiles(given, read), given))
    return { checkServerIdentity, ...checks, secureContext: await current() }
  }
}

function checksOf(given: Parameters, mode: string): ConnectionOptions {
  const { sslrootcert, sslaccept, uselibpqcompat } = given
  if (sslaccept === 'strict') return {}
  if (mode === 'no-verify' || sslaccept === 'accept_invalid_certs')
    return { rejectUnauthorized: false }
  if (uselibpqcompat !== 'true' || sslrootcert === 'system') return {}
  if (mode === 'prefer' || (mode === 'require' && !sslrootcert))
    return { rejectUnauthorized: false }
  const skipsName = sslrootcert && (mode === 'require' || mode === 'verify-ca')
  return skipsName ? { checkServerIdentity: () => undefined } : {}
}

function readFiles(given: Parameters, read: (path: string) => Buffer): Files {
  const files: Files = {}
  for (const name of FILES) {
    const path = given[name]
    if (!path || (name === 'sslrootcert' && path === 'system')) continue
    files[name] = orRefuse(`the file of ${name} cannot be read`, () => read(path))
  }
  return files
}

function contextOf(files: Files, given: Parameters): SecureContext {
  const { sslrootcert, sslcert, sslkey: key, sslidentity: pfx, sslcrl: crl } = files
  const { sslpassword: passphrase, ssl_min_protocol_version, ssl_max_protocol_version } = given
  if (sslrootcert) certificateIn(String(sslrootcert), 'the file of sslrootcert')
  const own = sslcert && certificateIn(String(sslcert), 'the file of sslcert')
  const secret =
    key &&
    orRefuse('the file of sslkey has no key that sslpassword opens', () =>
      createPrivateKey({ key, passphrase: passphrase ?? '' }),
    )
  if (secret && !own?.checkPrivateKey(secret)) {
    throw new StoreSetupError('sslkey does not fit sslcert: give a certificate and its own key')
  }
  // For Prisma, sslcert is the server's CA certificate. Such a URL has no sslkey.
  const authority = sslcert && !key ? [...tls.getCACertificates('default'), sslcert] : undefined
  const system =
    given['sslrootcert'] === 'system'
      ? [...tls.getCACertificates('default'), ...tls.getCACertificates('system')]
      : undefined
  return orRefuse('sslidentity, sslpassword, sslcrl or a protocol version is unfit', () =>
    tls.createSecureContext({
      ca: sslrootcert ?? system ?? authority,
      cert: key && sslcert,
      key,
      pfx,
      crl,
      passphrase,
      minVersion: ssl_min_protocol_version as SecureVersion | undefined,
      maxVersion: ssl_max_protocol_version as SecureVersion | undefined,
    }),
  )
}
