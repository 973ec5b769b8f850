/** A project outside of the repository, which installs the packages as they are published. */
import { execFile } from 'node:child_process'
import { cp, lstat, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { packPackages } from './pack/packages.mjs'

const run = promisify(execFile)
const repository = join(import.meta.dirname, '../..')
/** The programs and tests that such a project has. */
const programs = new URL('consumers', import.meta.url).pathname

export interface Consumer {
  readonly folder: string
  /** Runs a command in the folder. Resolves with all that the command said, also when it failed. */
  run(command: string, args: readonly string[], env?: NodeJS.ProcessEnv): Promise<string>
  /** Runs a line as a user types it, and rejects when it fails. `$CHECKOUT` is this repository. */
  shell(line: string): Promise<string>
  remove(): Promise<void>
}

/** Packs the packages and installs some of them, with other packages from the registry if a test needs these. */
export async function createConsumer(
  ours: readonly string[],
  others: Readonly<Record<string, string>> = {},
  sources: string = repository,
): Promise<Consumer> {
  const consumer = await createEmptyFolder()
  const { folder } = consumer
  const packed = await packPackages(sources, join(folder, 'packed'))
  await cp(programs, folder, { recursive: true })
  const dependencies = {
    ...Object.fromEntries(ours.map((name) => [name, packed[name]])),
    ...others,
  }
  // The packages depend on versions of each other that the registry does not have yet.
  const manifest = { name: 'consumer', private: true, dependencies, overrides: packed }
  await writeFile(join(folder, 'package.json'), JSON.stringify(manifest))
  await run('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline'], { cwd: folder })
  return consumer
}

export async function createEmptyFolder(): Promise<Consumer> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-consumer-'))
  return {
    folder,
    async run(command, args, env) {
      const { PATH, HOME } = process.env
      const options = { cwd: folder, env: { PATH, HOME, NO_COLOR: '1', ...env } }
      const { stdout, stderr } = await run(command, args, options).catch((error) => error)
      return `${stdout}${stderr}`
    },
    async shell(line) {
      // A user has neither the tools of this checkout nor the variables of its scripts.
      const own = Object.entries(process.env).filter(([name]) => !/^p?npm_|^NODE_PATH$/.test(name))
      const folders = process.env['PATH']?.split(':').filter((one) => !one.includes('node_modules'))
      const PATH = [dirname(process.execPath), ...(folders ?? [])].join(':')
      const env = { ...Object.fromEntries(own), PATH, CHECKOUT: repository }
      return (await run('sh', ['-ec', line], { cwd: folder, env })).stdout
    },
    remove: () => rm(folder, { recursive: true }),
  }
}

/** A project with the command of a release, which is packed from the history of this repository. */
export async function createRelease(commit: string): Promise<Consumer> {
  const cwd = await mkdtemp(join(tmpdir(), 'holdfast-release-'))
  try {
    await run('git', ['clone', '--quiet', repository, cwd])
    await run('git', ['checkout', commit], { cwd })
    await run('npx', ['-y', 'pnpm@12', 'install', '--frozen-lockfile', '--ignore-scripts'], { cwd })
    return await createConsumer(['@holdfast/cli', '@holdfast/client'], {}, cwd)
  } finally {
    await rm(cwd, { recursive: true })
  }
}

/** Gives the project its programs, which then import the package `holdfast` in place of the others. */
export async function addProgramsOfRoot({ folder }: Consumer): Promise<void> {
  for (const file of await readdir(programs)) {
    const text = (await readFile(join(programs, file), 'utf8'))
      .replaceAll("'@holdfast/client", "'holdfast")
      .replaceAll("'@holdfast/node", "'holdfast/node")
      .replaceAll("'@holdfast/store-", "'holdfast/store-")
      .replace('@holdfast/cli/dist/main.js', 'holdfast/tooling/publish/dist/holdfast/main.js')
    await writeFile(join(folder, file), text)
  }
}

/** Why other releases of Node.js cannot be installed, or `undefined`. */
export const whyNoOtherNodes: string | undefined = await run('micromamba', ['--version']).then(
  () => undefined,
  () => 'micromamba is not installed: it fetches the releases of Node.js from conda-forge',
)

/** Installs a release of Node.js from conda-forge into the consumer's folder, and gives its path. */
export async function nodeOf(version: string, { folder }: Consumer): Promise<string> {
  const prefix = join(folder, `.node-${version}`)
  const from = ['--override-channels', '--channel', 'conda-forge']
  await run('micromamba', ['create', '--yes', '--prefix', prefix, ...from, `nodejs=${version}`])
  return join(prefix, 'bin', 'node')
}

/** What the installed packages are and weigh. */
export async function weigh(folder: string): Promise<{ packages: number; megabytes: number }> {
  const lock = await readFile(join(folder, 'package-lock.json'), 'utf8')
  const { packages } = JSON.parse(lock) as { readonly packages: Readonly<Record<string, unknown>> }
  const modules = join(folder, 'node_modules')
  const entries = await readdir(modules, { recursive: true })
  const sizes = await Promise.all(
    entries.map(async (entry) => {
      const found = await lstat(join(modules, entry))
      return found.isFile() ? found.size : 0
    }),
  )
  return {
    packages: Object.keys(packages).length - 1,
    megabytes: sizes.reduce((sum, size) => sum + size, 0) / 1e6,
  }
}
