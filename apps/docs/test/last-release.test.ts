// @module-tag slow
/** The release gate: the examples, the tutorial and the manifests of the last release, on today's code. */
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createProgram } from '@holdfast/cli'
import { readConfiguration } from '@holdfast/node/internal/settings'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'

const RELEASE = 'c677c2c9'
const ROOT = join(import.meta.dirname, '../../..')
const hasHistory = spawnSync('git', ['cat-file', '-e', RELEASE], { cwd: ROOT }).status === 0
/** The release's tests of the manual's guides, of its tutorial, and of the packages' READMEs. */
const IN_CI = /(readme|examples?|docs\/test\/(guide|member|monitoring|programs|tutorial))\.test/
/** Its tests of the examples that need a database, another lock library or another language. */
const EXTENDED =
  /docs\/test\/(service|own-transport|four-languages|java|switching\/(?!holders|pages)[\w-]+)\.test/

let cwd: string
const read = (path: string) => fs.readFileSync(join(cwd, path), 'utf8')
const find = (glob: string) => fs.globSync(glob, { cwd, exclude: ['**/node_modules'] })
const manifest = (name: string) => read(`apps/docs/examples/deploy/${name}`)

/** The files of the release, in which each package's source and dependencies are today's. */
function mixWithToday(): void {
  cwd = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'holdfast-gate-')))
  execFileSync('sh', ['-ec', `git archive ${RELEASE} | tar -xC "$0"`, cwd], { cwd: ROOT })
  const ofToday = [
    'node_modules',
    // Today's sources need today's language.
    'tsconfig{,.base}.json',
    '{packages,apps,tooling}/*/{src,node_modules,package.json}',
    // This stands in for a node.
    'packages/client/test/support/engine-node.ts',
  ]
  for (const path of fs.globSync(ofToday, { cwd: ROOT })) {
    if (!fs.existsSync(join(cwd, path, '..'))) continue
    fs.rmSync(join(cwd, path), { recursive: true, force: true })
    if (path.endsWith('.json')) fs.copyFileSync(join(ROOT, path), join(cwd, path))
    else fs.symlinkSync(join(ROOT, path), join(cwd, path))
  }
  takeUpgradeSteps()
}

/** The changelog asks for this: a signal aborts at an unlock, too, so a listener checks its reason. */
function takeUpgradeSteps(): void {
  const [path, listener] = ['apps/docs/start/tutorial.md', 'lock.signal.onabort = () =>']
  const checked = `${listener} lock.signal.reason.code === 'lock-lost' &&`
  fs.writeFileSync(join(cwd, path), read(path).replace(listener, checked))
}

async function run(tool: string, ...args: string[]): Promise<string> {
  const env = { PATH: process.env['PATH'], HOME: process.env['HOME'], NO_COLOR: '1' }
  const running = promisify(execFile)(join(ROOT, 'node_modules/.bin', tool), args, { cwd, env })
  return (await running.catch(({ stdout, stderr }) => expect.fail(stdout + stderr))).stdout
}

/** Runs these tests of the release, which mostly wait, and returns how many have passed. */
async function passedOf(pattern: RegExp): Promise<number> {
  const files = find('{packages,apps}/*/test/**/*.test.ts').filter((file) => pattern.test(file))
  // That test builds the release's manual, whose links lead to source files that have since moved.
  const names = '--testNamePattern=^(?!.*links to its own section of the manual)'
  const report = await run('vitest', 'run', '--reporter=dot', '--maxWorkers=4', names, ...files)
  return Number(/Tests +(\d+) passed/.exec(report)[1])
}

/** Throws unless today's command takes these arguments. Runs nothing. */
async function parseCommand(line: string) {
  const program = await createProgram({ command: 'holdfast', onExitCode: () => undefined })
  for (const command of program.commands) command.action(() => undefined)
  const [name, ...words] = line.split(' ')
  await program.parseAsync([name, ...words], { from: 'user' })
  return program.commands.find((command) => command.name() === name).opts()
}

function containersOf(name: string) {
  const documents = parseAllDocuments(manifest(name)).map((one) => one.toJS())
  const { containers, initContainers = [] } = documents.find(({ spec }) => spec?.template).spec
    .template.spec
  return [...initContainers, ...containers]
}

/** Each value that Kubernetes would fill in is a word that passes for a name and for a token. */
function variablesOf({ env }): Record<string, string> {
  const FILLED = 'filled-in-by-kubernetes'
  const entries = env.map(({ name, value = FILLED }) => [name, value.replace(/\$\(\w+\)/g, FILLED)])
  return Object.fromEntries(entries)
}

describe.runIf(hasHistory)('0.5.0 (skipped without the git history)', () => {
  beforeAll(mixWithToday)
  afterAll(() => fs.rmSync(cwd, { recursive: true }))

  test.concurrent('its examples compile', async () => {
    const files = find('{packages,apps}/*/examples/**/*.ts')
    expect(files.length).toBeGreaterThan(40)
    const config = { extends: './tsconfig.json', include: files }
    fs.writeFileSync(join(cwd, 'tsconfig.gate.json'), JSON.stringify(config))
    await run('tsc', '-p', 'tsconfig.gate.json')
  })

  test.concurrent('its examples and its tutorial do what its tests expect of them', async () => {
    expect(await passedOf(IN_CI)).toBeGreaterThan(80)
  })

  test('so do the other examples of its manual', { tags: 'extended' }, async () => {
    expect(await passedOf(EXTENDED)).toBeGreaterThan(40)
  })

  test('a node takes the settings of its manifests, and so of its chart', () => {
    const secrets = { HOLDFAST_PEER_TOKEN: 'p'.repeat(16), HOLDFAST_CLIENT_TOKEN: 'c'.repeat(16) }
    const ofImage = manifest('Dockerfile').match(/HOLDFAST_\w+=\S+/g)
    const common = { ...secrets, ...Object.fromEntries(ofImage.map((one) => one.split('='))) }
    const environments = [
      parse(manifest('compose.yaml'), { merge: true }).services.n1.environment,
      variablesOf(containersOf('kubernetes.yaml')[0]),
    ].map((own) => ({ ...common, ...own }))
    const sidecar = variablesOf(containersOf('kubernetes-store.yaml')[0])
    environments.push({ ...sidecar, HOLDFAST_STORE: 'postgres://db/shop' })
    const results = environments.map((environment) => readConfiguration({ flags: {}, environment }))
    expect(results.flatMap(({ faults, warnings }) => faults ?? warnings ?? [])).toEqual([])
    expect(results[1].settings).toMatchObject({ shutdownTimeoutMs: 45_000, log: 'json' })
  })

  test('the command takes the command lines of its manifests', async () => {
    const ofPods = find('apps/docs/examples/deploy/kubernetes*.yaml')
      .flatMap((path) => containersOf(path.split('/').at(-1)))
      .flatMap(({ command = [] }) => command.join(' '))
    const texts = [...ofPods, manifest('holdfast@.service'), manifest('nightly.service')]
    const lines = texts.join('\n').match(/(?<=(^|exec |env )holdfast )[^;\n]*[^;\s]/gm)
    expect(lines.length).toBeGreaterThan(4)
    for (const line of lines) await expect(parseCommand(line), line).resolves.toBeDefined()
  })
})
