import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** One text file of the repository; `path` is relative to the root, with forward slashes. */
export interface SourceFile {
  readonly path: string
  readonly text: string
}

export const root: string = fileURLToPath(new URL('../../../..', import.meta.url))

/** What tools leave behind; a test compares this list with `.gitignore`. */
export const ignoredNames: readonly string[] = [
  'node_modules',
  'dist',
  '.turbo',
  'coverage',
  '.holdfast',
  'build',
  '__pycache__',
  '.mypy_cache',
  '.pytest_cache',
  '.ruff_cache',
]

const ignoredSuffixes: readonly string[] = ['.tgz', '.log', '.tsbuildinfo']

let listed: readonly string[] | undefined

/** The sorted paths of the files that git tracks. In a copy without git, of all files. */
export function listPaths(folder = ''): readonly string[] {
  listed ??= listTracked() ?? walk('')
  return listed.filter((path) => folder === '' || path.startsWith(`${folder}/`))
}

function listTracked(): readonly string[] | undefined {
  const { stdout } = spawnSync('git', ['ls-files', '-z'], { cwd: root, encoding: 'utf8' })
  return stdout ? stdout.split('\0').slice(0, -1).filter(isPresent) : undefined
}

function walk(folder: string): readonly string[] {
  const paths: string[] = []
  for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
    if (entry.name === '.git' || ignoredNames.includes(entry.name)) continue
    const path = folder === '' ? entry.name : `${folder}/${entry.name}`
    if (entry.isDirectory()) paths.push(...walk(path))
    else if (!ignoredSuffixes.some((suffix) => entry.name.endsWith(suffix))) paths.push(path)
  }
  return paths.sort()
}

export function readText(path: string): string {
  return readFileSync(join(root, path), 'utf8')
}

export function readFiles(accept: (path: string) => boolean): readonly SourceFile[] {
  return listPaths()
    .filter(accept)
    .map((path) => ({ path, text: readText(path) }))
}

export function isPresent(path: string): boolean {
  return existsSync(join(root, path))
}
