/**
 * Joins the modules of the package `holdfast` into few files. Node.js spends more time on finding and reading
 * hundreds of modules than on running them.
 */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { basename, dirname, join, relative, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { bundleCommonJs, TARGET, THREADS } from './bundles.mjs'

/** Only some programs load these libraries, and those find them in a `node_modules`. */
export const UNBUNDLED = ['@prometheus-io/client', 'cross-spawn']
/** The user installs `pg`. */
const OUTSIDE = ['pg', ...UNBUNDLED]
export const COMMAND = 'node_modules/@holdfast/cli/dist/main.js'

/**
 * Writes `library/NAME.js` for each entry, and `library/all.cjs` for Jest. The entries share files, and so their classes.
 * @type {(content: string, entries: Record<string, string>) => Promise<void>}
 */
export async function writeLibrary(content, entries) {
  await writeThreads(content)
  const plugins = [threadsOutside, wholeClient]
  await writeFolder(content, 'library', { entryPoints: entries, plugins })
  const options = { external: OUTSIDE, plugins: [threadsOutside] }
  const { code } = await bundleCommonJs(content, Object.values(entries), options)
  await writeFile(join(content, 'library/all.cjs'), code)
}

/**
 * Both module formats share the text of each thread. As JSON it is in memory only once, because V8 keeps
 * the source of a script. @type {(content: string) => Promise<void>}
 */
async function writeThreads(content) {
  for (const [name, entry] of Object.entries(THREADS)) {
    const file = join(content, 'node_modules', name, dirname(entry), 'thread-code.js')
    const { threadCode } = await import(pathToFileURL(file).href)
    const json = JSON.stringify({ code: threadCode() })
    const stem = `${basename(name)}-thread`
    await writeFile(join(content, `${stem}.json`), json)
    // It is read at once, because a thread may first start when a deploy has removed the files.
    const reader = `const { code } = require('./${stem}.json')\nexports.threadCode = () => code\n`
    await writeFile(join(content, `${stem}.cjs`), reader)
  }
}

/** @type {import('esbuild').Plugin} */
const threadsOutside = {
  name: 'threads-outside',
  setup({ onResolve }) {
    onResolve({ filter: /thread-code\.js$/ }, ({ importer }) => {
      const name = /@holdfast.(node|client).dist/.exec(importer)?.[1]
      return name && { path: `../${name}-thread.cjs`, external: true }
    })
  },
}

/**
 * Writes `command/main.js`, and further files that only some commands load. These share none with the library,
 * because each further entry would cut the library into smaller files.
 * @type {(content: string) => Promise<void>}
 */
export async function writeCommand(content) {
  const options = { entryPoints: { main: `./${COMMAND}` }, plugins: [ownAddresses(content)] }
  await writeFolder(content, 'command', options)
}

/** @type {(content: string, name: string, options: import('esbuild').BuildOptions) => Promise<void>} */
async function writeFolder(content, name, options) {
  const { outputFiles } = await build({
    absWorkingDir: content,
    outdir: name,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: TARGET,
    external: OUTSIDE,
    write: false,
    // That file would lead to the sources.
    tsconfigRaw: {},
    ...options,
  })
  for (const { path, text } of outputFiles) {
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, withPlainBuiltins(withNamesOfClasses(text)))
  }
}

/**
 * esbuild makes a file for each set of entries that share code, and would cut the client into a dozen.
 * So each entry, and each part that is loaded later, uses the whole client. Then the client is one file.
 * @type {import('esbuild').Plugin}
 */
const wholeClient = {
  name: 'whole-client',
  setup({ onResolve, onLoad, initialOptions }) {
    onResolve({ filter: /^(@holdfast|\.)/ }, ({ kind, path, resolveDir }) => {
      if (kind !== 'entry-point' && kind !== 'dynamic-import') return undefined
      const content = initialOptions.absWorkingDir
      const file = `./${relative(content, join(resolveDir, path)).replaceAll(sep, '/')}`
      return { path: path.startsWith('.') ? file : path, namespace: 'entry' }
    })
    onLoad({ filter: /./, namespace: 'entry' }, ({ path }) => ({
      contents: `import * as client from '@holdfast/client'
        Object.isFrozen(client)
        export * from '${path}'`,
      resolveDir: initialOptions.absWorkingDir,
    }))
  },
}

/**
 * Lets each module of the command keep its address, by which it finds the files beside it. Only the first module
 * gets its new address, so the nodes of `holdfast up` also start from few files.
 * @type {(content: string) => import('esbuild').Plugin}
 */
function ownAddresses(content) {
  return {
    name: 'own-addresses',
    setup({ onLoad }) {
      onLoad({ filter: /@holdfast.(cli|console).dist/ }, async ({ path }) => {
        const file = relative(content, path).replaceAll(sep, '/')
        if (file === COMMAND) return undefined
        const address = `new URL('../${file}', import.meta.url).href`
        return { contents: (await readFile(path, 'utf8')).replaceAll('import.meta.url', address) }
      })
    },
  }
}

/**
 * esbuild calls a class `_Name` when it refers to itself, and logs would show that. Its option `keepNames` fixes this,
 * but also renames each closure whenever one is made, which costs time in each call.
 * @type {(code: string) => string}
 */
function withNamesOfClasses(code) {
  const names = [...code.matchAll(/^var (\w+) = class _\1\b/gm)].map(([, name]) => name)
  if (names.length === 0) return code
  return code.replace(new RegExp(`\\b_(${names.join('|')})\\b`, 'g'), '$1')
}

/**
 * An `import` of a module of Node.js reads all its members, and so loads parts that Holdfast never uses, such as Web Crypto.
 * @type {(code: string) => string}
 */
function withPlainBuiltins(code) {
  return code.replace(
    /^import (\{[^}]*\}) from ("node:[\w/]+");$/gm,
    (_, names, from) =>
      `var ${names.replaceAll(' as ', ': ')} = process.getBuiltinModule(${from});`,
  )
}
