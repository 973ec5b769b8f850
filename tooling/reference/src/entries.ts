/** Finds the entry points of the published packages. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export const ROOT: string = join(import.meta.dirname, '../../..')

/** Something that a program can import. */
export interface Entry {
  /** For example `@holdfast/client/recipes`. */
  readonly specifier: string
  /** The same entry in the package `holdfast`, if that has it: `holdfast/recipes`. */
  readonly inRoot: string | undefined
  /** The package directory, relative to the repository root. */
  readonly folder: string
  /** The source file, from the root of the repository. */
  readonly source: string
  /** The built declarations. */
  readonly types: string
  readonly isInternal: boolean
}

interface Manifest {
  readonly name: string
  readonly private?: boolean
  readonly exports: Readonly<Record<string, string | Record<'@holdfast/source' | 'types', string>>>
}

export const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

export const find = (...globs: readonly string[]): readonly string[] =>
  globSync(globs, { cwd: ROOT, exclude: ['**/node_modules', '**/dist'] }).toSorted()

/** The entries of the package `holdfast` come first, in the order of its manifest. */
export function readEntries(): readonly Entry[] {
  const root: Manifest = JSON.parse(read('package.json'))
  const ofRoot = Object.keys(root.exports).map((subpath) => `holdfast${subpath.slice(1)}`)
  const entries = find('{packages,apps}/*/package.json').flatMap((file) => entriesIn(file, ofRoot))
  const rankOf = ({ inRoot }: Entry): number => (inRoot ? ofRoot.indexOf(inRoot) : ofRoot.length)
  return entries.toSorted((a, b) => rankOf(a) - rankOf(b) || (a.specifier < b.specifier ? -1 : 1))
}

function entriesIn(file: string, ofRoot: readonly string[]): readonly Entry[] {
  const manifest: Manifest = JSON.parse(read(file))
  if (manifest.private === true) return []
  const folder = dirname(file)
  return Object.entries(manifest.exports).flatMap(([subpath, target]) => {
    if (typeof target === 'string') return []
    const types = join(ROOT, folder, target.types)
    if (!existsSync(types)) throw new Error(`${types} is missing: run \`pnpm build\` first`)
    const specifier = manifest.name + subpath.slice(1)
    const short = specifier.replace(/^@holdfast(\/client)?/, 'holdfast')
    const inRoot = ofRoot.find((one) => one === short)
    const source = join(folder, target['@holdfast/source'])
    return [
      { specifier, inRoot, folder, source, types, isInternal: subpath.startsWith('./internal') },
    ]
  })
}
