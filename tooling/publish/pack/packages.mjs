/** Packs the packages. This folder is JavaScript, because an install from git runs it on the user's Node.js. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** The command that runs pnpm on every machine. */
export const PNPM = ['npx', '-y', 'pnpm@12']
export const COMPILER = 'node_modules/typescript/bin/tsc'
/** The clients in other languages. Their own tools install them from their folders. */
const NOT_FOR_NPM = ['client-go', 'client-python', 'libdlm']
/** Makes pnpm choose the packages that are published. */
export const PUBLISHED = [
  '--filter=./packages/*',
  ...NOT_FOR_NPM.map((name) => `--filter=!./packages/${name}`),
  '--filter=./apps/node',
  '--filter=./apps/console',
  '--filter=./apps/cli',
]

/** These settings of the user's install say where and what to install, so they are wrong for ours. */
const OF_THE_USER =
  /^(NODE_ENV|npm_package_resolved|npm_config_(global|location|prefix|omit|dry_run|workspaces?|allow_scripts))$/i

/** Resolves with the standard output. @type {(cwd: string, words: readonly string[]) => Promise<string>} */
export async function run(cwd, [command, ...args]) {
  const kept = Object.entries(process.env).filter(([name]) => !OF_THE_USER.test(name))
  // On Windows npm and npx are scripts, which only a shell starts.
  const shell = process.platform === 'win32'
  const words = shell ? args.map((word) => `"${word}"`) : args
  const options = { cwd, env: Object.fromEntries(kept), shell }
  return (await promisify(execFile)(command, words, options)).stdout
}

/**
 * Builds a checkout and packs it into an empty folder. Gives for each package the address of its tarball.
 * @type {(checkout: string, folder: string) => Promise<Record<string, string>>}
 */
export async function packPackages(checkout, folder) {
  await mkdir(folder, { recursive: true })
  // The checkout of an older release has fewer packages.
  const packages = (await readdir(join(checkout, 'packages')))
    .filter((name) => !NOT_FOR_NPM.includes(name))
    .map((name) => `packages/${name}`)
  // Up to 0.2.0, a package was built by its tsconfig.json.
  const suffix = existsSync(join(checkout, 'apps/cli/tsconfig.build.json')) ? '.build' : ''
  const projects = ['apps/cli', ...packages].map((one) => `${one}/tsconfig${suffix}.json`)
  await run(checkout, ['node', COMPILER, '-b', ...projects])
  await run(checkout, [...PNPM, '-r', ...PUBLISHED, 'pack', '--pack-destination', folder])
  const files = await readdir(folder)
  return Object.fromEntries(
    files.map((file) => [
      file.replace(/^holdfast-(.*)-\d+\.\d+\.\d+.*$/, '@holdfast/$1'),
      `file:${join(folder, file)}`,
    ]),
  )
}
