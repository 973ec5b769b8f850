/** What `pnpm release` builds, and its package `holdfast` as it is installed. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { build } from 'esbuild'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { addProgramsOfRoot, createEmptyFolder } from '../consumer.ts'
import { CHECKOUT } from '../pack/root-package.mjs'
import { CHANGELOG, versionOf, waitingChanges } from '../release/versions.ts'

const version = versionOf(CHECKOUT)
const consumer = await createEmptyFolder()
const { folder, shell } = consumer
const COMMAND = 'node_modules/.bin/holdfast'
const CONTENT = './node_modules/holdfast/tooling/publish/dist/holdfast'
const isBetweenReleases = waitingChanges(CHECKOUT).length > 0

beforeAll(async () => {
  const script = isBetweenReleases ? 'tarballs "$PWD/all/npm"' : 'release "$PWD/all"'
  await shell(`npx -y pnpm@12 --dir "$CHECKOUT" ${script}
    npm install --offline ./all/npm/holdfast.tgz`)
  await addProgramsOfRoot(consumer)
})
afterAll(() => consumer.remove())

const node = (words: string[], env = {}) => consumer.run(process.execPath, words, env)
const evaluate = (program: string) => node(['--input-type=module', '--eval', program])

/** Starts a program that stays, and gives the first address that it prints. */
async function addressFrom(words: string[]): Promise<string> {
  const child = spawn(process.execPath, words, { cwd: folder, stdio: ['ignore', 'pipe', 2] })
  onTestFinished(() => void child.kill())
  for await (const line of createInterface(child.stdout)) {
    const [address] = /(ws|http):\/\/\S+/.exec(line) ?? []
    if (address !== undefined) return address
  }
  throw new Error(`${words.join(' ')} has ended`)
}

describe.skipIf(isBetweenReleases)('a release, while no changeset waits', () => {
  test('has a checksum of each file', async () => {
    const checked = await shell('cd all; sha256sum --check SHA256SUMS')
    const files = await shell('cd all; find . -type f ! -name SHA256SUMS')
    expect(checked.split('\n')).toHaveLength(files.split('\n').length)
    expect(checked).toContain(`npm/holdfast-client-${version}.tgz: OK`)
    expect(checked).toContain('CHANGELOG.md: OK')
  })

  test.for([
    {
      needs: 'python3',
      line: `PYTHONPATH=all/python/holdfast-${version}-py3-none-any.whl python3 -c \
        'import holdfast, importlib.metadata as m; print(m.version("holdfast"))'`,
      says: `${version}\n`,
    },
    {
      needs: 'go',
      line: `tar -xf all/go/*.tar.gz; cd holdfast-go-${version}; go list -f '{{.Name}}' .; go vet ./...`,
      says: 'holdfast\n',
    },
    {
      needs: 'cc',
      line: `tar -xf all/libdlm/*-linux-*; cd holdfast-libdlm-${version}-linux-*; ls -L libdlm*.so`,
      says: 'libdlm.so\nlibdlm_lt.so\n',
    },
    {
      needs: 'helm',
      line: `tar -xOf all/helm/holdfast-${version}.tgz holdfast/Chart.yaml | grep appVersion`,
      says: `appVersion: ${version}\n`,
    },
  ])('has the part that needs $needs', async ({ needs, line, says }, { skip }) => {
    skip(spawnSync(needs, ['--version']).error !== undefined, `${needs} is not installed`)
    expect(await shell(`export LC_ALL=C; ${line}`)).toBe(says)
  })
})

test('the package has the changelog', () => {
  const changelog = readFileSync(join(folder, 'node_modules/holdfast', CHANGELOG), 'utf8')
  expect(changelog).toContain(`\n## ${version}\n`)
})

test('--version and members tell the release', async () => {
  expect(await node([COMMAND, '--version'])).toBe(`${version}\n`)
  const address = await addressFrom(['serve.mjs'])
  const members = await shell(`${COMMAND} members --address ${address}`)
  expect(members).toMatch(new RegExp(`^n1#.* ${version}$`, 'm'))
})

test('the status and the metrics tell the release, also in the bundle of a user', async () => {
  const options = { bundle: true, platform: 'node', outfile: 'bundle.cjs' } as const
  await build({ absWorkingDir: folder, entryPoints: ['release.mjs'], ...options })
  for (const file of ['release.mjs', 'bundle.cjs']) {
    expect(await node([file], { PORT: await getPort() }), file).toBe(`${version} ${version}\n`)
  }
})

test('a bundle that imports and requires has each class once', async () => {
  const contents = `import { LockLostError } from 'holdfast'
    console.log(LockLostError === require('holdfast').LockLostError)`
  const options = { bundle: true, platform: 'node', outfile: join(folder, 'both.cjs') } as const
  await build({ stdin: { contents, resolveDir: folder }, ...options })
  expect(await node(['both.cjs'])).toBe('true\n')
})

test.each([
  ['an import', "await import('holdfast')"],
  ['--help', `process.argv = ['node', 'holdfast', '--help']; await import('${CONTENT}/main.js')`],
])('%s loads few files, and neither core-js nor zod', async (_, program) => {
  const said = await evaluate(`import { registerHooks } from 'node:module'
    registerHooks({ load(url, context, next) {
      const loaded = next(url, context)
      const isHeavy = /core-js/.test(url) || /ZodError/.test(loaded.source)
      if (url.startsWith('file:')) console.log(isHeavy ? 'heavy:' : 'light:', url)
      return loaded
    } })
    ${program}`)
  expect(said).not.toContain('heavy:')
  expect(said.match(/^light:/gm)?.length).toBeLessThan(25)
})

test('the command finds the files of its console and of its thread', async () => {
  const address = await addressFrom(['serve.mjs'])
  expect(await shell(`${COMMAND} run --address ${address} job -- echo ran`)).toBe('ran\n')
  const port = `${await getPort()}`
  const page = await addressFrom([COMMAND, 'console', '--address', address, '--port', port])
  expect(await (await fetch(page)).text()).toContain('page/main.js')
})

test('the guard of a killed `holdfast run` ends the job', async () => {
  const address = await addressFrom(['serve.mjs'])
  const job = ['sh', '-c', 'sleep 1; echo started; sleep 600']
  const words = [COMMAND, 'run', '--address', address, 'job', '--', ...job]
  const run = spawn(process.execPath, words, { cwd: folder, stdio: ['ignore', 'pipe', 2] })
  await once(run.stdout, 'data')
  run.kill('SIGKILL')
  // The job has the same output, so that ends only with the job.
  await expect.poll(() => run.stdout.resume().readableEnded, { timeout: 60_000 }).toBe(true)
})
