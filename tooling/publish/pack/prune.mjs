/** Once the bundles of the package `holdfast` are written, removes from its `node_modules` all that nothing reads. */
import { readdir, realpath, rm } from 'node:fs/promises'
import { join, relative, resolve, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { COMMAND, UNBUNDLED } from './few-files.mjs'
import { packageOf } from './notices.mjs'
import { run } from './packages.mjs'

/** A thread or a process starts from each of these files, so they stay, with all that they import. */
const STARTED_BY_PATH = [
  './node_modules/@holdfast/cli/dist/processes/root.js',
  './node_modules/@holdfast/cli/dist/processes/guard-process.js',
]
const CONSOLE = 'node_modules/@holdfast/console/dist'
/** Node.js and a user's bundler may choose different builds of a library. */
const CONDITIONS = [[], ['module'], ['esnext']]

/** @type {(content: string, compiler: string) => Promise<void>} */
export async function prune(content, compiler) {
  const used = [
    COMMAND,
    ...(await importedFiles(content)),
    ...(await typeFiles(content, compiler)),
    ...(await consoleFiles(content)),
  ]
  const manifests = used.flatMap((file) => packageOf(file) ?? []).map((at) => `${at}/package.json`)
  await keepOnly(content, 'node_modules', [...new Set([...used, ...manifests])])
}

/** @type {(content: string, path: string, kept: readonly string[]) => Promise<void>} */
async function keepOnly(content, path, kept) {
  if (kept.includes(path)) return
  const inside = kept.filter((file) => file.startsWith(`${path}/`))
  if (inside.length === 0) return rm(join(content, path), { recursive: true })
  const names = await readdir(join(content, path))
  await Promise.all(names.map((name) => keepOnly(content, `${path}/${name}`, inside)))
}

/** @type {(content: string) => Promise<string[]>} */
async function importedFiles(content) {
  const traces = CONDITIONS.map((conditions) =>
    build({
      absWorkingDir: content,
      entryPoints: [...UNBUNDLED, ...STARTED_BY_PATH],
      conditions,
      bundle: true,
      format: 'esm',
      platform: 'node',
      outdir: 'unwritten',
      write: false,
      metafile: true,
      tsconfigRaw: {},
    }),
  )
  return (await Promise.all(traces)).flatMap(({ metafile }) => Object.keys(metafile.inputs))
}

/** @type {(content: string, compiler: string) => Promise<string[]>} */
async function typeFiles(content, compiler) {
  const entries = (await readdir(content)).filter((file) => file.endsWith('.d.ts'))
  const flags = ['--ignoreConfig', '--listFilesOnly', '--module', 'nodenext']
  const listed = await run(content, ['node', compiler, ...flags, ...entries])
  const base = await realpath(content)
  return listed
    .split(/\r?\n/)
    .map((file) => relative(base, resolve(base, file)).replaceAll(sep, '/'))
}

/** What the console serves to a browser. @type {(content: string) => Promise<string[]>} */
async function consoleFiles(content) {
  const { loadFiles } = await import(pathToFileURL(join(content, CONSOLE, 'server/files.js')).href)
  return [...(await loadFiles()).keys()].map(
    (path) => `${path.startsWith('page/') ? CONSOLE : 'node_modules'}/${path}`,
  )
}
