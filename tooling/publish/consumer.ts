/** A project outside of the repository, which installs the packages as they are published. */
import { execFile } from 'node:child_process'
import { cp, lstat, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

const run = promisify(execFile)
const repository = new URL('../..', import.meta.url).pathname
/** The programs and tests that such a project has. */
const programs = new URL('consumers', import.meta.url).pathname

export interface Consumer {
  readonly folder: string
  /** Runs a command in the folder. Resolves with all that the command said, also when it failed. */
  run(command: string, args: readonly string[], env?: NodeJS.ProcessEnv): Promise<string>
  remove(): Promise<void>
}

/** Packs the packages and installs some of them, with other packages from the registry if a test needs these. */
export async function createConsumer(
  ours: readonly string[],
  others: Readonly<Record<string, string>> = {},
  sources: string = repository,
): Promise<Consumer> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-consumer-'))
  const packed = await packAll(sources, join(folder, 'packed'))
  await cp(programs, folder, { recursive: true })
  const dependencies = {
    ...Object.fromEntries(ours.map((name) => [name, packed[name]])),
    ...others,
  }
  // The packages depend on versions of each other that the registry does not have yet.
  const manifest = { name: 'consumer', private: true, dependencies, overrides: packed }
  await writeFile(join(folder, 'package.json'), JSON.stringify(manifest))
  await run('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline'], { cwd: folder })
  return {
    folder,
    async run(command, args, env) {
      const { PATH, HOME } = process.env
      const options = { cwd: folder, env: { PATH, HOME, NO_COLOR: '1', ...env } }
      const { stdout, stderr } = await run(command, args, options).catch((error) => error)
      return `${stdout}${stderr}`
    },
    remove: () => rm(folder, { recursive: true }),
  }
}

/** This commit stands for the last release until `changeset publish` has tagged one. */
const BEFORE_FIRST_RELEASE = 'f7011e08f686639bb169ee91498c2c42d254045e'

/** A project with packages of the last release, which are packed from the history of this repository. */
export async function createLastRelease(ours: readonly string[]): Promise<Consumer> {
  const cwd = await mkdtemp(join(tmpdir(), 'holdfast-release-'))
  try {
    await run('git', ['clone', '--quiet', repository, cwd])
    const tags = await run('git', ['tag', '--list', '--sort=-version:refname', '@holdfast/cli@*'], {
      cwd,
    })
    await run('git', ['checkout', tags.stdout.split('\n')[0] || BEFORE_FIRST_RELEASE], { cwd })
    await run('npx', ['-y', 'pnpm@12', 'install', '--frozen-lockfile'], { cwd })
    return await createConsumer(ours, {}, cwd)
  } finally {
    await rm(cwd, { recursive: true })
  }
}

/** Gives for each package the address of its tarball. */
async function packAll(sources: string, folder: string): Promise<Readonly<Record<string, string>>> {
  await mkdir(folder)
  await run('tsc', ['-b', 'tooling/config'], { cwd: sources })
  const filters = ['./packages/*', './apps/node', './apps/cli'].flatMap((one) => ['--filter', one])
  const pack = ['-r', ...filters, 'pack', '--pack-destination', folder]
  await run('npx', ['-y', 'pnpm@12', ...pack], { cwd: sources })
  const files = await readdir(folder)
  return Object.fromEntries(
    files.map((file) => [
      file.replace(/^holdfast-(.*)-\d+\.\d+\.\d+.*$/, '@holdfast/$1'),
      `file:${join(folder, file)}`,
    ]),
  )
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
