/** Parses an etcd store URL. */
import { statSync } from 'node:fs'
import type { SecureContext } from 'node:tls'
import { checkStoreUrl, StoreSetupError } from '@holdfast/store'
import { certificatesAt, type Paths } from './certificates.ts'

export interface Settings {
  readonly description: string
  readonly servers: readonly URL[]
  /** The prefix of all keys. */
  readonly prefix: string
  readonly login: { readonly name: string; readonly password: string } | undefined
  /** Returns the current certificates. */
  readonly tls: (() => Promise<SecureContext>) | undefined
  /** True when a certificate or the key is no plain file. */
  readonly hasPipe: boolean
}

const FORM = /^(etcds?):\/\/(?:([^:/]*):?([^/]*)@)?([^/?#]+)\/?([^?#]*)(?:\?(.*))?$/

/** Throws `StoreSetupError`. */
export function readUrl(url: string): Settings {
  checkStoreUrl(url)
  const [, scheme, name, password = '', list = '', path = '', query] = FORM.exec(url) ?? refuse()
  const protocol = scheme === 'etcds' ? 'https' : 'http'
  const hosts = list.split(',').map((host) => (/:\d+$/.test(host) ? host : `${host}:2379`))
  const servers = hosts.map((host) => serverAt(protocol, host))
  const prefix = decode(path).replace(/\/+$/, '') || 'holdfast'
  const description = `${scheme}://${hosts.join(',')}/${prefix}`
  // A cluster may live under such a prefix already, so a refusal would stop it.
  if (/[\s,;&=]|:\/\/|\$\{/.test(path)) {
    const message = `all behind the first / is the prefix of the keys, here ${JSON.stringify(prefix)}: servers belong before it, and parameters behind ?`
    process.emitWarning(`${scheme}://${hosts.join(',')}: ${message}`, 'HoldfastWarning')
  }
  const paths = pathsIn(new URLSearchParams(query), description)
  return {
    description,
    servers,
    prefix,
    login: name === undefined ? undefined : { name: decode(name), password: decode(password) },
    tls: scheme === 'etcds' ? certificatesAt(paths) : undefined,
    hasPipe: Object.values(paths).some(
      (file) => !statSync(file, { throwIfNoEntry: false })?.isFile(),
    ),
  }
}

/** A parser of URLs reads `2380` as 0.0.9.76, `10.0.0.010` as 10.0.0.8, and `e1;e2` as one name. */
function serverAt(protocol: string, endpoint: string): URL {
  const url = URL.parse(`${protocol}://${endpoint}`) ?? refuse()
  const host = endpoint.replace(/:\d+$/, '')
  const isDecimal = host.split('.').map(Number).join('.') === url.hostname
  const isMisread = /^[\d.]+$/.test(host) && !isDecimal && url.hostname !== '127.0.0.1'
  return isMisread || /[\s;&=$\\]/.test(host) ? refuse() : url
}

function pathsIn(parameters: URLSearchParams, description: string): Paths {
  const names = [...parameters.keys()]
  const allowed = description.startsWith('etcds') ? ['ca', 'cert', 'key'] : []
  if (names.some((name) => !allowed.includes(name))) {
    throw new StoreSetupError(
      'only a URL with etcds:// takes parameters: the files ca, cert and key',
    )
  }
  const warn = (message: string): void =>
    process.emitWarning(`${description}: ${message}`, 'HoldfastWarning')
  if (new Set(names).size < names.length) warn('the URL has a parameter twice: remove one')
  if (parameters.has('cert') !== parameters.has('key'))
    warn('cert and key have no effect alone: give both')
  return Object.fromEntries(parameters)
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch (cause) {
    throw new StoreSetupError('the URL of the store has a bare %: write it as %25', { cause })
  }
}

function refuse(): never {
  throw new StoreSetupError(
    'the URL of the store must have the form etcd://user:password@host:port,host:port/prefix',
  )
}
