/** The option `transport` of nodes, clients and members: its forms, and the loading of a module. */
import { type Check, messageOf, secret, worded } from '@holdfast/primitives/internal'
import type { PeerIdentity, Transport } from '../transport.ts'

/** Creates a new transport: for each incarnation of a node or member, and for each connection of a client. */
export type TransportFactory = (identity: PeerIdentity) => Transport | Promise<Transport>

/** A module whose default export creates a transport from `(identity, options)`. Threads can load it, too. */
export interface TransportModule {
  /** A path or a package's name, found from the working directory or the main script, or a `file:` URL. */
  readonly module: string | { readonly href: string }
  /** Anything that `structuredClone` can copy. Default `{}`. */
  readonly options?: unknown
}

/** A custom transport: a module, with or without options, or a function, which no thread can use. */
export type TransportOption = TransportModule | TransportModule['module'] | TransportFactory

/** What `resolveTransport` makes of the option. A module in this form means the same in each thread. */
export type ResolvedTransport =
  TransportFactory | { readonly module: string; readonly options: unknown }

const isName = (value: unknown): boolean =>
  typeof value === 'string' ? value !== '' : typeof Object(value).href === 'string'

/** Checks only the form of the option. No message shows its value, which may hold a password. */
export const isTransportOption: Check<TransportOption> = secret(
  worded('a module, { module, options }, or a function that creates a transport', (value) => {
    const { module, options: _, ...others } = Object(value)
    const isModule = isName(module) && Object.keys(others).length === 0
    return isModule || isName(value) || typeof value === 'function'
  }),
)

/** Finds the module, without loading it. Idempotent. Throws `TypeError`. */
export function resolveTransport(given: TransportOption): ResolvedTransport {
  if (typeof given === 'function') return given
  const { module, options = {} } = isName(given) ? { module: given } : (given as TransportModule)
  const found = locate(Object(module).href ?? module)
  try {
    return { module: found, options: structuredClone(options) }
  } catch (cause) {
    const advice = 'give only data, and create connections and callbacks in the module'
    throw new TypeError(`transport: its options cannot be sent to a thread: ${advice}`, { cause })
  }
}

// Bundlers would try to follow a `require` that they can see.
const builtin = process.getBuiltinModule

function locate(name: string): string {
  if (/^(file|data):/.test(name) || loaded.has(name)) return name
  const { dirname, resolve } = builtin('node:path')
  const isFile = builtin('node:fs').statSync(name, { throwIfNoEntry: false })?.isFile() === true
  const paths = [process.cwd(), dirname(resolve(process.argv[1] ?? '-'))]
  try {
    const finder = builtin('node:module').createRequire(resolve('-'))
    const file = finder.resolve(isFile ? resolve(name) : name, { paths })
    return builtin('node:url').pathToFileURL(file).href
  } catch (cause) {
    // The package has only the condition `import`.
    if (Object(cause).code === 'ERR_PACKAGE_PATH_NOT_EXPORTED') return name
    const advice = 'give the path of a file, or the name of an installed package'
    throw new TypeError(`transport: ${name} is not found from ${paths[0]}: ${advice}`, { cause })
  }
}

/** A second `import` of a module may look for its file again, which a deploy may have removed. */
const loaded = new Map<string, { readonly default?: unknown }>()

/** Rejects with `TypeError`. */
export async function loadTransport(given: TransportOption): Promise<TransportFactory> {
  const resolved = resolveTransport(given)
  if (typeof resolved === 'function') return resolved
  const { module, options } = resolved
  const namespace = loaded.get(module) ?? (await importModule(module))
  loaded.set(module, namespace)
  const exported = Object(namespace).default
  // CommonJS that was compiled from an ES module has its default export one level down.
  const create = exported?.default ?? exported
  if (typeof create === 'function') return (identity) => create(identity, options)
  throw new TypeError(
    `transport: ${module} needs a default export (identity, options) => Transport`,
  )
}

function importModule(module: string): Promise<{ readonly default?: unknown }> {
  const loading = URL.canParse(module)
    ? import(/* webpackIgnore: true */ /* @vite-ignore */ module)
    : importPackage(module)
  return loading.catch((cause: unknown) => {
    throw new TypeError(`transport: ${module} cannot be loaded: ${messageOf(cause)}`, { cause })
  })
}

/** An `import` in this file would look beside Holdfast, and not in the working directory. */
function importPackage(name: string): Promise<{ readonly default?: unknown }> {
  const file = builtin('node:path').resolve('-')
  const importer = Object(new (builtin('node:module').Module)(file))
  importer._compile('module.exports = (name) => import(name)', file)
  return importer.exports(name)
}
