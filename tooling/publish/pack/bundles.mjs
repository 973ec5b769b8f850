/**
 * What a published package has beside the compiler's files, so that it needs no setting in a user's bundler or test runner.
 */
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { isBuiltin } from 'node:module'
import { dirname, join, posix, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, transform } from 'esbuild'
import { librariesOf, licenceOf, NOTICES, noticesOf } from './notices.mjs'

export const TARGET = 'node26'
/** Two folders deep, as the module that reads `package.json` by its own address. */
const COMMON_JS = './dist/commonjs/all.cjs'
/** These go into the CommonJS form: the first reads globals that jsdom lacks, and the second is only an ES module. */
const INSIDE = ['@msgpack/msgpack', 'leven']
/** This file of `@holdfast/transport-ws` becomes a copy of the library in the folder `WS`. */
const WS_COPY = 'dist/ws-library.js'
export const WS = besideThis('../../../packages/transport-ws/node_modules/ws')
/** The entry of each package's worker thread. The module `thread-code.js` beside it gets the thread as a text. */
export const THREADS = {
  '@holdfast/client': './dist/connection/thread/connection-thread.js',
  '@holdfast/node': './dist/thread/node-thread.js',
}
/** The node's thread has its own `pg`, because it cannot reach the one inside a user's bundle. */
const FOLDER_WITH_PG = besideThis('../../../packages/store-postgres/node_modules')

/**
 * Adds the bundles to a package of the workspace, and the notice of the libraries in them.
 * @type {(name: string, folder: string) => Promise<void>}
 */
export async function writeBundles(name, folder) {
  const thread = THREADS[name]
  if (thread !== undefined || name === '@holdfast/transport-ws') {
    await writeWsLibrary(join(WS, '../..'))
  }
  const inThread = thread === undefined ? [] : await writeThreadCode(folder, thread)
  const libraries = [...inThread, ...(await writeCommonJs(folder))]
  if (libraries.length > 0) await replace(join(folder, 'dist', NOTICES), noticesOf(libraries))
}

/** A second bundler cannot follow the `require` that esbuild would leave for a module of Node.js. */
const withoutRequire = {
  name: 'without-require',
  /** @type {(build: import('esbuild').PluginBuild) => void} */
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^\w/ }, ({ path }) =>
      isBuiltin(path) ? { path, namespace: 'builtin' } : undefined,
    )
    onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}')`,
    }))
  },
}

/** A node reads its release from its manifest, which a text cannot find. @type {(version: string) => import('esbuild').Plugin} */
function withRelease(version) {
  const contents = `export const releaseOfNode = () => '${version}'`
  return {
    name: 'with-release',
    setup: ({ onLoad }) => onLoad({ filter: /node.dist.host.release\.js$/ }, () => ({ contents })),
  }
}

/**
 * Puts `ws` into `@holdfast/transport-ws`. As a package of its own it breaks in three tools: Next.js empties its optional
 * addons, jsdom gets its stub for browsers, and an ES bundle has no `require` for it.
 * @type {(folder: string) => Promise<void>}
 */
async function writeWsLibrary(folder) {
  // `ws` loads HTTP and zlib, which a program with another kind of address never needs.
  const entry = "export const wsLibrary = () => require('ws')"
  const { code } = await bundle(folder, entry, {
    format: 'esm',
    define: { 'process.env.WS_NO_BUFFER_UTIL': '"1"', 'process.env.WS_NO_UTF_8_VALIDATE': '"1"' },
    inject: [besideThis('timers-for-ws.mjs')],
    external: ['@holdfast/*'],
    plugins: [withoutRequire],
  })
  await replace(join(folder, WS_COPY), code)
}

/**
 * Gives a package its thread as a text, because a user's bundle leaves the thread's files behind.
 * Resolves with the folders of the bundled libraries.
 * @type {(folder: string, thread: string) => Promise<string[]>}
 */
export async function writeThreadCode(folder, thread) {
  const entry = `require(${JSON.stringify(thread)})`
  const { version } = JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'))
  const options = {
    format: 'iife',
    minifySyntax: true,
    // That option renames each closure whenever one is made, which costs time in each call.
    keepNames: false,
    nodePaths: [FOLDER_WITH_PG],
    external: ['pg-native', 'pg-cloudflare'],
    plugins: [withoutRequire, withRelease(version)],
  }
  const { code, libraries } = await bundle(folder, entry, options, minify)
  const file = join(folder, dirname(thread), 'thread-code.js')
  await replace(file, `export const threadCode = () => ${JSON.stringify(inLatin1(code))}\n`)
  return libraries
}

/**
 * A bundle that esbuild minifies in the same pass has each module in an arrow function. V8 builds the syntax trees of all
 * those at once, and the thread keeps that memory. Otherwise each module is a method, which V8 skips until it runs.
 * @type {(code: string) => Promise<string>}
 */
async function minify(code) {
  const withoutPaths = code.replace(/\b(__esm|__commonJS)\(\{\n *".*"\(/g, '$1({ _(')
  return (await transform(withoutPaths, { minify: true, target: TARGET })).code
}

/**
 * One character beyond Latin-1 doubles the size of a string in V8. esbuild leaves them in regular expressions and comments.
 * @type {(code: string) => string}
 */
function inLatin1(code) {
  const escaped = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  return code.replace(/[\u0100-\uffff]/g, escaped)
}

/**
 * Writes the package as CommonJS, for Jest, whose `require` reads no ES module. All subpaths share one file, and so their classes.
 * Resolves with the folders of the bundled libraries.
 * @type {(folder: string) => Promise<string[]>}
 */
async function writeCommonJs(folder) {
  const manifest = JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'))
  const needed = Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies })
  const modules = Object.values(manifest.exports).flatMap((target) => target.default ?? [])
  const external = needed.filter((name) => !INSIDE.includes(name))
  const { code, libraries } = await bundleCommonJs(folder, modules, { external })
  await replace(join(folder, COMMON_JS), code)
  const check = needed.includes('@holdfast/primitives')
    ? "require('@holdfast/primitives/internal').checkNodeVersion(process.versions)\n"
    : ''
  for (const file of modules) {
    const all = `./${posix.relative(posix.dirname(file), COMMON_JS)}`
    const text = `${check}module.exports = require('${all}')['${file}']()\n`
    await replace(join(folder, file.replace(/\.js$/, '.cjs')), text)
  }
  return libraries
}

/**
 * One CommonJS module, which exports for each of these modules a function that loads it.
 * @type {(folder: string, modules: readonly string[], options: object) => ReturnType<typeof bundle>}
 */
export function bundleCommonJs(folder, modules, options) {
  const loaders = modules.map((file) => `'${file}': () => require('${file}')`)
  return bundle(folder, `module.exports = { ${loaders} }`, {
    format: 'cjs',
    inject: [besideThis('globals-for-jest.mjs')],
    define: { 'import.meta': 'importMeta' },
    supported: { 'dynamic-import': false },
    ...options,
  })
}

/** @type {(folder: string, contents: string, options: object, finish?: typeof minify) => Promise<{ code: string, libraries: string[] }>} */
async function bundle(folder, contents, options, finish = async (code) => code) {
  const { outputFiles, metafile } = await build({
    stdin: { contents, resolveDir: folder },
    absWorkingDir: folder,
    bundle: true,
    platform: 'node',
    target: TARGET,
    keepNames: true,
    metafile: true,
    write: false,
    // That file would lead to the sources.
    tsconfigRaw: {},
    ...options,
  })
  const paths = Object.keys(metafile.inputs)
  const libraries = librariesOf(paths).map((library) => resolve(folder, library))
  // Bundlers keep such comments, so the licences follow the code into a user's bundle.
  const licences = libraries.map((library) => `/*! ${licenceOf(library)}\n*/\n`)
  if (paths.some((path) => path.endsWith(WS_COPY))) libraries.push(WS)
  return { code: [await finish(outputFiles[0].text), ...licences].join(''), libraries }
}

/** Another pack or a test may read the file meanwhile. @type {(file: string, text: string) => Promise<void>} */
async function replace(file, text) {
  const draft = join(dirname(file), `.${crypto.randomUUID()}.orig`)
  await mkdir(dirname(file), { recursive: true })
  await writeFile(draft, text)
  await rename(draft, file)
}

/** @type {(name: string) => string} */
function besideThis(name) {
  return fileURLToPath(new URL(name, import.meta.url))
}
