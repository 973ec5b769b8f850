/** Finds the public entry points of a built checkout, by its manifests alone. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'

/** The checkout that this tool is in. */
export const HERE: string = join(import.meta.dirname, '../../../..')

/** Holds the API snapshot (record) of each release, one directory each. */
export const RECORDS: string = join(import.meta.dirname, '../../records')

/** What a user can import. */
export interface Entry {
  /** For example `@holdfast/client/recipes`. */
  readonly specifier: string
  readonly types: string
  readonly code: string
}

interface Manifest {
  readonly name: string
  readonly private?: boolean
  readonly bin?: { readonly holdfast?: string }
  readonly exports?: Record<string, string | { readonly types: string; readonly default: string }>
}

export function entriesOf(root: string): readonly Entry[] {
  return publishedIn(root).flatMap(([folder, { name, exports = {} }]) =>
    Object.entries(exports).flatMap(([subpath, target]) => {
      // Internal entry points have no compatibility guarantee.
      if (typeof target === 'string' || subpath.startsWith('./internal')) return []
      const [types, code] = [built(folder, target.types), built(folder, target.default)]
      return [{ specifier: name + subpath.slice(1), types, code }]
    }),
  )
}

/** Loads the built code of an entry point, such as `node/settings`. */
export function importFrom<Module>(root: string, name: string): Promise<Module> {
  const entry = entriesOf(root).find(({ specifier }) => specifier === `@holdfast/${name}`)
  if (entry === undefined) throw new Error(`@holdfast/${name} is gone`)
  return import(pathToFileURL(entry.code).href)
}

/** The file of the command `holdfast`. */
export function commandOf(root: string): string {
  for (const [folder, { bin }] of publishedIn(root)) {
    if (bin?.holdfast !== undefined) return built(folder, bin.holdfast)
  }
  throw new Error(`no package in ${root} has the command holdfast`)
}

function publishedIn(root: string): readonly (readonly [string, Manifest])[] {
  return globSync('{packages,apps}/*/package.json', { cwd: root })
    .toSorted()
    .map((file) => join(root, file))
    .map((file) => [dirname(file), JSON.parse(readFileSync(file, 'utf8')) as Manifest] as const)
    .filter(([, manifest]) => manifest.private !== true)
}

function built(folder: string, file: string): string {
  const path = join(folder, file)
  if (existsSync(path)) return path
  throw new Error(`${path} is missing: build the packages first, with \`pnpm build\``)
}
