/** Reads the URL of a store in etcd. */
import { readFileSync } from 'node:fs'
import { checkStoreUrl, StoreSetupError } from '@holdfast/store'

export interface Settings {
  readonly description: string
  readonly servers: readonly URL[]
  /** The beginning of all keys. */
  readonly prefix: string
  readonly login: { readonly name: string; readonly password: string } | undefined
  readonly tls: Partial<Record<'ca' | 'cert' | 'key', Buffer>> | undefined
}

const FORM = /^(etcds?):\/\/(?:([^:/]*):?([^/]*)@)?([^/?#]+)\/?([^?#]*)(?:\?(.*))?$/

/** Throws `StoreSetupError`. */
export function readUrl(url: string): Settings {
  checkStoreUrl(url)
  const [, scheme, name, password = '', list = '', path = '', query] = FORM.exec(url) ?? refuse()
  const protocol = scheme === 'etcds' ? 'https' : 'http'
  const hosts = list.split(',').map((host) => (/:\d+$/.test(host) ? host : `${host}:2379`))
  const servers = hosts.map((host) => URL.parse(`${protocol}://${host}`) ?? refuse())
  const prefix = decode(path).replace(/\/+$/, '') || 'holdfast'
  const files = [...new URLSearchParams(query)].map(([key, file]) => [
    key,
    readPem(scheme, key, file),
  ])
  return {
    description: `${scheme}://${hosts.join(',')}/${prefix}`,
    servers,
    prefix,
    login: name === undefined ? undefined : { name: decode(name), password: decode(password) },
    tls: scheme === 'etcds' ? Object.fromEntries(files) : undefined,
  }
}

function readPem(scheme: string | undefined, key: string, file: string): Buffer {
  if (scheme !== 'etcds' || !['ca', 'cert', 'key'].includes(key)) {
    throw new StoreSetupError(
      'only a URL with etcds:// takes parameters: the files ca, cert and key',
    )
  }
  try {
    return readFileSync(file)
  } catch (cause) {
    throw new StoreSetupError(
      `${key}: the file cannot be read (${(cause as NodeJS.ErrnoException).code})`,
      { cause },
    )
  }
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
