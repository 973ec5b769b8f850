/** A Node.js from conda-forge that runs from any folder, and needs only glibc from the system. */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, globSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { machine } from 'node:os'
import { basename, join, relative } from 'node:path'

export interface Runtime {
  /** The platform tag of a wheel (PEP 600). */
  readonly platform: string
  /** A section of Markdown for each package that a file came from. */
  readonly notices: readonly string[]
}

/** A file in `conda-meta`. */
interface CondaPackage {
  readonly name: string
  readonly version: string
  readonly build: string
  readonly license: string
  readonly files: readonly string[]
  readonly link: { readonly source: string }
}

const SPEC = 'nodejs=26'
const NODE = 'bin/node'
const GLIBC = /^(lib(c|m|dl|rt|pthread|resolv|util)|ld-linux[\w-]*)\.so\.\d$/
const GPL = new URL('../pack/licences/GPL-3.0.txt', import.meta.url)

/** Installs Node.js into `prefix`, and tells whether that worked. */
export function fetchRuntime(prefix: string): boolean {
  const from = ['--override-channels', '--channel', 'conda-forge']
  // The path PREFIX/ssl is written into OpenSSL, which reads its settings there. On a user's machine
  // anybody could create our temporary folder, while /etc/ssl is the system's own.
  const to = ['--prefix', prefix, '--relocate-prefix', '/etc']
  const words = ['create', '--yes', '--quiet', ...from, ...to, SPEC]
  return spawnSync('micromamba', words, { stdio: ['ignore', 2, 2] }).status === 0
}

/** Copies only the program and the libraries that it loads. */
export function copyRuntime(prefix: string, folder: string): Runtime {
  const files = [NODE, ...ownLibraries(prefix)]
  // A wheel cannot hold symlinks.
  for (const file of files) cpSync(realpathSync(join(prefix, file)), join(folder, file))
  // Throws unless the copy finds its libraries in its new place.
  ownLibraries(folder)
  const symbols = read(folder, 'readelf', '--version-info', '--wide', ...files)
  const minors = [...symbols.matchAll(/Name: GLIBC_2\.(\d+)/g)].map(([, minor]) => Number(minor))
  const notices = textsOf(prefix, ['conda-meta/*.json'])
    .map((text) => JSON.parse(text) as CondaPackage)
    .filter((one) => files.some((file) => one.files.includes(file)))
    .map(noticeOf)
  return { platform: `manylinux_2_${Math.max(...minors)}_${machine()}`, notices }
}

/** The libraries of the Node.js in a folder, without glibc. Throws if one lies outside. */
function ownLibraries(folder: string): readonly string[] {
  return [...read(folder, 'ldd', join(folder, NODE)).matchAll(/(\S+) => (.+?)(?: \(0x\w+\))?$/gm)]
    .filter(([, name = '']) => !GLIBC.test(basename(name)))
    .map(([, name, path = '']) => {
      if (path.startsWith(`${folder}/`)) return relative(folder, path)
      throw new Error(`${SPEC} is not self-contained: it needs ${name} (${path})`)
    })
}

function noticeOf({ name, version, build, license, link }: CondaPackage): string {
  const texts = textsOf(link.source, ['{info,share}/licenses/**'])
  if (license === 'blessing') texts.push('SQLite is in the public domain.')
  if (texts.length === 0) throw new Error(`${name} has no licence file: do not bundle it`)
  // The packages of GCC have only the text of the exception.
  if (license === 'GPL-3.0-only WITH GCC-exception-3.1') {
    texts.unshift(`Source: https://ftp.gnu.org/gnu/gcc/gcc-${version}/`)
    texts.push(readFileSync(GPL, 'utf8'))
  }
  const head = `## ${name} ${version} (${license})\n\nBuild ${build} of conda-forge.`
  return `${head}\n\n~~~text\n${texts.join('\n\n').trimEnd()}\n~~~\n`
}

function textsOf(cwd: string, patterns: readonly string[]): string[] {
  return globSync(patterns, { cwd })
    .toSorted()
    .map((path) => join(cwd, path))
    .filter((path) => statSync(path).isFile())
    .map((path) => readFileSync(path, 'utf8'))
}

/** Without other variables, no locale changes the output, and no LD_LIBRARY_PATH hides a missing library. */
function read(cwd: string, program: string, ...words: readonly string[]): string {
  const env = { PATH: process.env['PATH'] }
  return execFileSync(program, words, { cwd, env, encoding: 'utf8', maxBuffer: 2 ** 26 })
}
