/**
 * What a published package has beside the compiler's files, so that it needs no setting in a user's bundler or test runner.
 * Only esbuild and files in `dist` are needed, so this also works on an installed package.
 */
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { isBuiltin } from 'node:module'
import { dirname, join, posix, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

/** Two folders deep, as the module that reads `package.json` by its own address. */
const COMMON_JS = './dist/commonjs/all.cjs'
/** This library reads globals that jsdom lacks, so it goes into the CommonJS form. */
const INSIDE = '@msgpack/msgpack'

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

/**
 * Puts `ws` into `@holdfast/transport-ws`. As a package of its own it breaks in three tools: Next.js empties its optional
 * addons, jsdom gets its stub for browsers, and an ES bundle has no `require` for it.
 * @type {(folder: string) => Promise<void>}
 */
export async function writeWsLibrary(folder) {
  // `ws` loads HTTP and zlib, which a program with another kind of address never needs.
  const entry = "export const wsLibrary = () => require('ws')"
  const code = await bundle(folder, entry, {
    format: 'esm',
    define: { 'process.env.WS_NO_BUFFER_UTIL': '"1"', 'process.env.WS_NO_UTF_8_VALIDATE': '"1"' },
    inject: [besideThis('timers-for-ws.mjs')],
    external: ['@holdfast/*'],
    plugins: [withoutRequire],
  })
  await replace(join(folder, 'dist/ws-library.js'), code)
}

/**
 * Gives the client its thread as a text, because a user's bundle leaves the thread's files behind.
 * @type {(folder: string, preloads?: readonly string[]) => Promise<void>}
 */
export async function writeThreadCode(folder, preloads = []) {
  const files = [...preloads, './dist/connection/thread/connection-thread.js']
  const entry = files.map((file) => `require(${JSON.stringify(file)})`).join('\n')
  const options = { format: 'iife', minify: true, plugins: [withoutRequire] }
  const code = JSON.stringify(await bundle(folder, entry, options))
  const file = join(folder, 'dist/connection/thread/thread-code.js')
  await replace(file, `export const THREAD_CODE = ${code}\n`)
}

/**
 * Writes the package as CommonJS, for Jest, whose `require` reads no ES module. All subpaths share one file, and so their classes.
 * @type {(folder: string) => Promise<void>}
 */
export async function writeCommonJs(folder) {
  const manifest = JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'))
  const needed = Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies })
  const modules = Object.values(manifest.exports).flatMap((target) => target.default ?? [])
  const loaders = modules.map((file) => `'${file}': () => require('${file}')`)
  const code = await bundle(folder, `module.exports = { ${loaders} }`, {
    format: 'cjs',
    external: needed.filter((name) => name !== INSIDE),
    inject: [besideThis('globals-for-jest.mjs')],
    define: { 'import.meta': 'importMeta' },
    supported: { 'dynamic-import': false },
  })
  await replace(join(folder, COMMON_JS), code)
  const check = needed.includes('@holdfast/primitives')
    ? "require('@holdfast/primitives').checkNodeVersion(process.versions.node)\n"
    : ''
  for (const file of modules) {
    const all = `./${posix.relative(posix.dirname(file), COMMON_JS)}`
    const text = `${check}module.exports = require('${all}')['${file}']()\n`
    await replace(join(folder, file.replace(/\.js$/, '.cjs')), text)
  }
}

/** @type {(folder: string, contents: string, options: object) => Promise<string>} */
async function bundle(folder, contents, options) {
  const { outputFiles, metafile } = await build({
    stdin: { contents, resolveDir: folder },
    absWorkingDir: folder,
    bundle: true,
    platform: 'node',
    keepNames: true,
    metafile: true,
    write: false,
    // That file would lead to the sources.
    tsconfigRaw: {},
    ...options,
  })
  const paths = Object.keys(metafile.inputs)
  const libraries = new Set(
    paths.flatMap((path) => /^.*node_modules\/(?!@holdfast)(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []),
  )
  const licences = [...libraries].map(
    async (library) => `/*! ${await readFile(resolve(folder, library, 'LICENSE'), 'utf8')}*/\n`,
  )
  return [outputFiles[0].text, ...(await Promise.all(licences))].join('')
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
