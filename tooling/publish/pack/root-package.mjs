/**
 * Builds the content of the package `holdfast`. A git URL gives only the root of a repository, and the registry has
 * none of our packages. So this installs them as they are published, bundles them, and removes what is then unused.
 */
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { librariesOf, NOTICES, noticesOf } from './notices.mjs'
import { COMPILER, PNPM, PUBLISHED, packPackages, run } from './packages.mjs'

export const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url))
export const TARBALLS = join(CHECKOUT, 'tooling/publish/dist/tarballs')
const CONTENT = join(CHECKOUT, 'tooling/publish/dist/holdfast')

/** The command depends on none of these. They are small, and the driver `pg` stays the user's to install. */
const BESIDE_COMMAND = [
  'store-postgres',
  'store-etcd',
  'store-kubernetes',
  'store-sqlite',
  'join-cluster',
]

/** For each name in `exports` of the root, the entry that it leads to. */
export const ENTRIES = {
  client: '@holdfast/client',
  recipes: '@holdfast/client/recipes',
  'web-locks': '@holdfast/client/web-locks',
  files: '@holdfast/client/files',
  testing: '@holdfast/client/testing',
  node: '@holdfast/node',
  ...Object.fromEntries(BESIDE_COMMAND.map((name) => [name, `@holdfast/${name}`])),
}

/** @type {(path: string, text: string) => Promise<void>} */
const write = (path, text) => writeFile(join(CONTENT, path), `${text}\n`)

/** @type {() => Promise<void>} */
export async function buildRootPackage() {
  await installWorkspace()
  for (const folder of [TARBALLS, CONTENT]) await rm(folder, { recursive: true, force: true })
  await installPackages(await packPackages(CHECKOUT, TARBALLS))
  await fixRelease()
  await writeEntries()
  await writeBundles()
}

/** @type {() => Promise<void>} */
async function writeEntries() {
  for (const [name, entry] of Object.entries(ENTRIES)) {
    await write(`${name}.js`, `export * from './library/${name}.js'`)
    await write(`${name}.d.ts`, `export * from '${entry}'`)
    await write(`${name}.cjs`, `module.exports = require('./library/all.cjs')['${entry}']()`)
  }
  const command = "import './command/main.js'"
  await writeFile(join(CONTENT, 'main.js'), `#!/usr/bin/env node\n${command}\n`, { mode: 0o755 })
}

/** In its clone npm has installed only the root, and pnpm cannot add to that. @type {() => Promise<void>} */
async function installWorkspace() {
  if (existsSync(join(CHECKOUT, 'node_modules/.modules.yaml'))) return
  await rm(join(CHECKOUT, 'node_modules'), { recursive: true, force: true })
  const only = [
    '--frozen-lockfile',
    '--ignore-scripts',
    '--filter=.',
    '--filter=./tooling/publish',
    ...PUBLISHED,
  ]
  await run(CHECKOUT, [...PNPM, 'install', ...only])
}

/** @type {(tarballs: Record<string, string>) => Promise<void>} */
async function installPackages(tarballs) {
  await mkdir(CONTENT)
  const ours = ['cli', ...BESIDE_COMMAND].map((name) => [
    `@holdfast/${name}`,
    tarballs[`@holdfast/${name}`],
  ])
  const dependencies = Object.fromEntries(ours)
  await write('package.json', JSON.stringify({ dependencies, overrides: tarballs }))
  const plain = ['--ignore-scripts', '--no-bin-links', '--no-package-lock', '--no-audit']
  await run(CONTENT, ['npm', 'install', '--prefer-offline', ...plain])
  // Both files name folders of this machine.
  await write('package.json', JSON.stringify({ type: 'module' }))
  await rm(join(CONTENT, 'node_modules/.package-lock.json'), { force: true })
}

/** A node reads its release from its manifest, which no bundle has beside it. @type {() => Promise<void>} */
async function fixRelease() {
  const { version } = JSON.parse(await readFile(join(CHECKOUT, 'package.json'), 'utf8'))
  const replaced = 'node_modules/@holdfast/node/dist/host/release.js'
  // The read fails when the module has moved.
  await readFile(join(CONTENT, replaced))
  await write(replaced, `export const releaseOfNode = () => '${version}'`)
}

/** @type {() => Promise<void>} */
async function writeBundles() {
  // esbuild is there only after the install of the workspace.
  const { THREADS, WS, writeThreadCode } = await import('./bundles.mjs')
  const { COMMAND, writeCommand, writeLibrary } = await import('./few-files.mjs')
  const { prune } = await import('./prune.mjs')
  const inThreads = []
  for (const [name, thread] of Object.entries(THREADS)) {
    inThreads.push(...(await writeThreadCode(join(CONTENT, 'node_modules', name), thread)))
  }
  await writeLibrary(CONTENT, ENTRIES)
  await writeCommand(CONTENT)
  // `holdfast certify` starts its nodes and agents by this path.
  await write(COMMAND, "import '../../../../main.js'")
  await write(NOTICES, noticesOf([WS, ...inThreads, ...(await installedLibraries())]))
  await prune(CONTENT, join(CHECKOUT, COMPILER))
}

/** All of them count, because a library's own build may contain its dependencies. @type {() => Promise<string[]>} */
async function installedLibraries() {
  const paths = await readdir(CONTENT, { recursive: true })
  const folders = librariesOf(paths.map((path) => path.replaceAll(sep, '/')))
  return folders.map((folder) => join(CONTENT, folder))
}
