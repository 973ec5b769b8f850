/** The launcher in an empty checkout. Shell scripts stand in for micromamba, npm and what they fetch. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

const launcher = join(import.meta.dirname, '../with-node.mjs')

const fetches = (name: string, folder: string) => `for prefix; do :; done; PATH=/usr/bin:/bin
  mkdir -p "$prefix/${folder}" && cd "$prefix/${folder}"
  printf '#!/bin/sh\\necho ${name}' > node; chmod +x node`
const micromamba = fetches('conda-forge', 'bin')
const npm = fetches('npm', 'node_modules/node/bin')

/** Gives a function that runs `node --version` through the launcher. */
function machine(version: string, tools: Record<string, string>) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast launcher-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const copy = join(folder, 'tooling/launcher/with-node.mjs')
  cpSync(launcher, copy)
  const PATH = join(folder, 'bin')
  mkdirSync(PATH)
  symlinkSync(process.execPath, join(PATH, 'node'))
  for (const [tool, script] of Object.entries(tools)) {
    const text = `#!/bin/sh\n[ "$1" = --version ] && exit\n${script}`
    writeFileSync(join(PATH, tool), text, { mode: 0o755 })
  }
  const pretend = `Object.defineProperty(process.versions, 'node', { value: '${version}' })`
  const words = ['--import', `data:text/javascript,${pretend}`, copy, 'node', '--version']
  return () => spawnSync(process.execPath, words, { env: { PATH }, encoding: 'utf8' })
}

test.each(['24.3.0', '26.0.0'])('Node.js %s of the machine is used, in silence', (version) => {
  const said = machine(version, { micromamba, npm })()
  expect(said).toMatchObject({ status: 0, stdout: `${process.version}\n`, stderr: '' })
})

test.each([
  ['conda-forge', 'micromamba is there', '24.2.0', { micromamba, npm }],
  ['npm', 'micromamba is missing', '20.20.2', { npm }],
  ['npm', 'micromamba fails', '22.23.0', { micromamba: 'exit 1', npm }],
])('%s gives the Node.js, once, when %s', (source, _, version, tools) => {
  const launch = machine(version, tools)
  expect(launch()).toMatchObject({ stdout: `${source}\n`, stderr: expect.stringContaining(source) })
  expect(launch()).toMatchObject({ stdout: `${source}\n`, stderr: '' })
})

test('the user is told what to install when no source gives a Node.js', () => {
  const stderr = expect.stringContaining('install Node.js 24.3 or later')
  expect(machine('20.20.2', { npm: 'exit 0' })()).toMatchObject({ status: 1, stdout: '', stderr })
})

test.each([
  [['sh', '-c', 'exit 7'], { status: 7 }],
  [['sh', '-c', 'kill -TERM $$'], { signal: 'SIGTERM' }],
  [['sh', '-c', 'kill -KILL $$'], { status: 137 }],
  [['no-such-command'], { status: 127 }],
])('%j ends the launcher with %j', (words, end) => {
  expect(spawnSync(process.execPath, [launcher, ...words])).toMatchObject(end)
})

test.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)('%s reaches the command', async (signal) => {
  const program = `process.on('${signal}', () => process.exit(9)); process.stdin.resume(); console.log()`
  const child = spawn(process.execPath, [launcher, 'node', '--eval', program])
  await once(child.stdout, 'data')
  child.kill(signal)
  expect(await once(child, 'exit')).toEqual([9, null])
})
