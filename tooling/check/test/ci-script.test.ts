/** `.ci/run`, with a shell script in place of each program that it starts. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { root } from '../src/gates.ts'

/** @param cases Branches of a shell `case` on the command of pnpm. */
function runCi(cases = '', toolchains = '') {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-ci-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  cpSync(join(root, '.ci'), join(cwd, '.ci'), { recursive: true })
  const scripts = {
    '.ci/toolchains': toolchains,
    micromamba: '',
    node: 'tool=$(dirname $(dirname $2)); exec npx -y pnpm $(basename $tool) $3',
    // At idle priority, the other tests would starve this one.
    chrt: '[ $1 = --idle ] && shift 2 && exec "$@"',
    npx: `shift 2; echo "ran $*"; case $1 in ${cases} esac`,
  }
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(join(cwd, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  const env = { PATH: `${cwd}:${process.env['PATH']}` }
  return { cwd, ...spawnSync(join(cwd, '.ci/run'), { cwd, env, encoding: 'utf8' }) }
}

describe.runIf(process.platform === 'linux')('.ci/run (needs Linux)', () => {
  test('runs each suite, and shows the output of the gate last', () => {
    const { status, stdout } = runCi()
    expect(stdout.match(/^ran .*\n/gm).join('')).toContain(
      'ran start --once\nran test\nran test:skipped\nran test:slow\nran test:extended --force upgrade/daemons-as-voters\nran costs\nran swarm --gate\n',
    )
    expect(status).toBe(0)
  })

  test("hides the machine's programs from the commands of the README", () => {
    const { stdout } = runCi('*) command -v micromamba >/dev/null || echo "bare $1";;')
    expect(stdout.match(/(?<=^bare ).*/gm)).toEqual(['install', 'start', 'test'])
  })

  test('fails when the toolchains cannot be installed', () => {
    expect(runCi('', 'exit 3').status).toBe(3)
  })

  test.each(['start', 'test', 'test:skipped', 'test:slow', 'costs', 'test:extended', 'swarm'])(
    'fails when %s fails',
    (command) => {
      expect(runCi(`${command}) exit 3;;`).status).toBe(3)
    },
  )

  test('waits for a gate that outlasts the tests', () => {
    const gate = 'swarm) until [ -e tested ]; do sleep 0.1; done; sleep 0.2; echo late; exit 3;;'
    const { status, stdout } = runCi(`${gate} costs) touch tested;;`)
    expect(stdout).toContain('late')
    expect(status).toBe(3)
  })

  test('stops the workers of the gate when a test fails', async () => {
    const gate = 'swarm) sleep 600 & printf $! >pid; wait;;'
    const { cwd } = runCi(`${gate} test) until [ -s pid ]; do sleep 0.1; done; exit 1;;`)
    const commandLine = `/proc/${readFileSync(join(cwd, 'pid'))}/cmdline`
    await expect.poll(() => spawnSync('cat', [commandLine]).stdout.length).toBe(0)
  })
})
