import { packageOf, readImports } from '../read/imports.ts'
import type { Manifest } from '../read/manifest.ts'
import type { SourceFile } from '../read/tree.ts'

/** What one package may lean on. Workspace packages are named without their scope. */
export interface Allowance {
  readonly workspace: readonly string[]
  /** May be named by `import type` only: shapes cross this border, code does not. */
  readonly typesOnly?: readonly string[]
  /** Of this package only these subpaths may be imported. */
  readonly subpathsOnly?: Readonly<Record<string, readonly string[]>>
  /** The folder under `src` that may import more than these subpaths. */
  readonly anySubpathIn?: string
  /** Packages from the registry. */
  readonly registry: readonly string[]
  /** Needed by the package's own tests, and by nothing that is published. */
  readonly testing?: readonly string[]
  /** Optional peers and the folder under `src` that alone may import them. */
  readonly peers?: Readonly<Record<string, string>>
}

const everyPackage = [
  'primitives',
  'membership',
  'lock-engine',
  'recovery',
  'session',
  'transport',
  'transport-tcp',
  'transport-ws',
  'driver',
  'client',
  'store',
]

/**
 * Who may depend on whom. Arrows point towards stability; only apps choose an adapter, and the two
 * exceptions are written down here: `client` opens a socket for its `connect(url)`, and so does `join-cluster`.
 */
export const matrix: Readonly<Record<string, Allowance>> = {
  'packages/primitives': { workspace: [], registry: ['leven'] },
  'packages/membership': {
    workspace: ['primitives'],
    registry: [],
    testing: ['simulator'],
  },
  'packages/lock-engine': {
    workspace: ['primitives'],
    registry: [],
    testing: ['simulator', 'recovery'],
  },
  'packages/recovery': {
    workspace: ['primitives', 'membership'],
    typesOnly: ['lock-engine'],
    registry: [],
    testing: ['simulator'],
  },
  'packages/transport': {
    workspace: ['primitives'],
    registry: ['@msgpack/msgpack'],
    testing: ['simulator'],
    peers: { vitest: 'conformance' },
  },
  'packages/transport-tcp': { workspace: ['transport'], registry: [], testing: ['primitives'] },
  'packages/transport-ws': {
    workspace: ['transport'],
    registry: ['ws'],
    testing: ['primitives'],
  },
  'packages/driver': {
    workspace: ['primitives', 'transport'],
    registry: [],
  },
  'packages/session': {
    workspace: ['primitives', 'lock-engine', 'transport'],
    subpathsOnly: { 'lock-engine': ['messages', 'internal'] },
    registry: [],
  },
  'packages/client': {
    workspace: [
      'primitives',
      'transport',
      'transport-tcp',
      'transport-ws',
      'driver',
      'session',
      'lock-engine',
    ],
    subpathsOnly: { 'lock-engine': ['internal'] },
    // The kit for tests runs an engine. Other programs do not load it.
    anySubpathIn: 'testing',
    registry: [],
  },
  'packages/agent': {
    workspace: ['client', 'session', 'primitives', 'transport'],
    registry: [],
    testing: ['node'],
  },
  'packages/store': {
    workspace: ['membership', 'transport'],
    subpathsOnly: { transport: ['internal', 'internal/processes'] },
    registry: [],
    peers: { vitest: 'conformance' },
  },
  'packages/store-postgres': {
    workspace: ['store'],
    registry: [],
    testing: ['primitives', 'servers'],
    peers: { pg: 'driver' },
  },
  'packages/store-etcd': { workspace: ['store'], registry: [], testing: ['servers'] },
  'packages/store-kubernetes': {
    workspace: ['store', 'transport'],
    subpathsOnly: { transport: ['timers'] },
    registry: [],
  },
  'packages/store-sqlite': {
    workspace: ['store', 'transport'],
    subpathsOnly: { transport: ['timers'] },
    registry: [],
  },
  'packages/join-cluster': {
    workspace: ['primitives', 'membership', 'store', 'transport', 'transport-ws', 'driver'],
    registry: [],
    testing: ['store-sqlite'],
  },
  'packages/simulator': { workspace: ['primitives'], registry: [] },
  'apps/node': {
    workspace: everyPackage,
    registry: ['zod', 'ws', '@msgpack/msgpack', '@prometheus-io/client', '@humanwhocodes/momoa'],
    testing: ['simulator', 'store-etcd', 'store-kubernetes', 'store-postgres', 'store-sqlite'],
    peers: {
      '@holdfast/store-etcd': 'daemon',
      '@holdfast/store-kubernetes': 'daemon',
      '@holdfast/store-postgres': 'daemon',
      '@holdfast/store-sqlite': 'daemon',
    },
  },
  'apps/console': {
    workspace: ['client', 'session', 'lock-engine'],
    subpathsOnly: { 'lock-engine': ['internal', 'internal/script'] },
    registry: ['lit-html', 'uplot', '@dagrejs/dagre'],
    testing: ['node'],
  },
  'apps/cli': {
    workspace: [
      'node',
      'console',
      'agent',
      'client',
      'session',
      'lock-engine',
      'driver',
      'transport',
      'transport-ws',
      'primitives',
    ],
    subpathsOnly: { 'lock-engine': ['internal/script'] },
    testing: [
      'servers',
      'store',
      'store-etcd',
      'store-kubernetes',
      'store-postgres',
      'store-sqlite',
    ],
    // Completion for four shells is a craft of its own, and so are the quotes of cmd.exe.
    registry: ['commander', '@bomb.sh/tab', 'cross-spawn', 'picocolors', 'string-width'],
  },
}

const scope = '@holdfast/'

function inScope(names: readonly string[] | undefined): readonly string[] {
  return (names ?? []).map((name) => `${scope}${name}`)
}

/** Faults of what a package declares, one sentence each. */
export function findManifestFaults(manifest: Manifest, allowance: Allowance): readonly string[] {
  const runtime = [
    ...inScope(allowance.workspace),
    ...inScope(allowance.typesOnly),
    ...allowance.registry,
  ]
  const testing = [...inScope(allowance.testing), ...runtime]
  const refused = Object.keys(manifest.dependencies ?? {})
    .filter((name) => !runtime.includes(name))
    .map((name) => `${manifest.name} may not depend on ${name}`)
  const refusedInTests = Object.keys(manifest.devDependencies ?? {})
    .filter((name) => name.startsWith(scope) && !testing.includes(name))
    .map((name) => `the tests of ${manifest.name} may not depend on ${name}`)
  return [...refused, ...refusedInTests, ...findPeerFaults(manifest, allowance)]
}

function findPeerFaults(manifest: Manifest, allowance: Allowance): readonly string[] {
  return Object.keys(manifest.peerDependencies ?? {}).flatMap((name) => {
    if (!Object.hasOwn(allowance.peers ?? {}, name)) {
      return [`${manifest.name} may not have the peer ${name}`]
    }
    const optional = manifest.peerDependenciesMeta?.[name]?.optional === true
    return optional ? [] : [`${manifest.name}: the peer ${name} must be optional`]
  })
}

/** Faults of what a package's sources import, one sentence each. */
export function findImportFaults(
  folder: string,
  allowance: Allowance,
  sources: readonly SourceFile[],
): readonly string[] {
  return sources.flatMap((source) =>
    readImports(source.text).flatMap(({ specifier, typeOnly }) => {
      const fault = judgeImport({ folder, allowance, path: source.path, specifier, typeOnly })
      return fault === undefined ? [] : [`${source.path} ${fault}`]
    }),
  )
}

interface ImportCase {
  readonly folder: string
  readonly allowance: Allowance
  readonly path: string
  readonly specifier: string
  readonly typeOnly: boolean
}

function judgeImport(given: ImportCase): string | undefined {
  const { folder, allowance, path, specifier, typeOnly } = given
  const name = packageOf(specifier)
  if (name === undefined) {
    return leavesSources(folder, path, specifier) ? `leaves src by ${specifier}` : undefined
  }
  const peerFolder = allowance.peers?.[name]
  if (peerFolder !== undefined) {
    if (path.startsWith(`${folder}/src/${peerFolder}/`)) return undefined
    return `imports ${name}, which only src/${peerFolder} may`
  }
  if (inScope(allowance.typesOnly).includes(name)) {
    return typeOnly ? undefined : `imports code of ${name}, of which it may import types only`
  }
  if (![...inScope(allowance.workspace), ...allowance.registry].includes(name)) {
    return `imports ${specifier}, which ${folder} may not`
  }
  if (allowance.anySubpathIn && path.startsWith(`${folder}/src/${allowance.anySubpathIn}/`)) return
  const subpaths = allowance.subpathsOnly?.[name.slice(scope.length)]
  if (subpaths !== undefined && !subpaths.includes(specifier.slice(name.length + 1))) {
    return `imports ${specifier}; of ${name} only these subpaths are open: ${subpaths.join(', ')}`
  }
  return undefined
}

function leavesSources(folder: string, path: string, specifier: string): boolean {
  if (!specifier.startsWith('.')) return false
  const target = new URL(specifier, `file:///${path}`).pathname.slice(1)
  return !target.startsWith(`${folder}/src/`)
}
