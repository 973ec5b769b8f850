/** The platform wheel and the archive of the command, in a path with spaces, with no Node.js on the PATH. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, realpathSync } from 'node:fs'
import { basename, join } from 'node:path'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { createEmptyFolder } from '../consumer.ts'
import { CHECKOUT } from '../pack/root-package.mjs'
import { missingFor } from '../release/other-parts.ts'
import { buildStandalone, STANDALONE } from '../release/standalone.ts'
import { versionOf } from '../release/versions.ts'

const version = versionOf(CHECKOUT)
const { folder, shell, remove } = await createEmptyFolder()
const PATH = join(folder, 'tools')
const stops: (() => Promise<unknown>)[] = []

afterAll(async () => {
  await Promise.all(stops.map((stop) => stop()))
  await remove()
})

function start([program = '', ...words]: readonly string[], env = {}) {
  const cwd = mkdtempSync(join(folder, 'cwd '))
  const child = spawn(program, words, { cwd, env: { PATH, HOME: cwd, ...env } })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk) => {
      output += chunk
    })
  }
  const ended = once(child, 'close').then(([code]) => ({ code, output }))
  const stop = (signal?: NodeJS.Signals) => {
    child.kill(signal)
    return ended
  }
  stops.push(stop)
  const said = async (pattern: RegExp): Promise<string> => {
    await vi.waitFor(() => expect(output).toMatch(pattern), 60_000)
    return pattern.exec(output)?.[0] ?? ''
  }
  return { pid: child.pid, ended, stop, said }
}

function lockInPython(env: object) {
  const program = 'import holdfast\nwith holdfast.lock("py", timeout=60) as held: print(held.mode)'
  return start([join(folder, 'a venv/bin/python'), '-c', program], env).ended
}

function testCommand(kind: string): void {
  const link = join(folder, kind)
  const env = { HOLDFAST_ADDRESS: '' }
  const holdfast = (...words: string[]) => start([link, ...words], env)
  const run = (script: string) => holdfast('run', 'job', '--', 'sh', '-c', script)
  let up: ReturnType<typeof start>

  beforeAll(async () => {
    up = start([link, 'up', '--port', `${await getPort()}`])
    await up.said(/the cluster is ready/)
    env.HOLDFAST_ADDRESS = await up.said(/ws:\/\/[\d.:]+/)
    return async () => expect(await up.stop('SIGINT')).toMatchObject({ code: 0 })
  })

  test('the process is its own Node.js, which takes only glibc from the system', () => {
    const loaded = readFileSync(`/proc/${up.pid}/maps`, 'utf8').match(/\/.*\.so\b.*/g) ?? []
    expect(loaded.join()).toContain('libnode')
    for (const path of loaded.filter((one) => !one.startsWith(realpathSync(folder)))) {
      expect(basename(path)).toMatch(/^(ld|lib(c|m|dl|rt|pthread|nss_\w+))[.-]/)
    }
  })

  test('run passes on arguments, variables and the exit code', async () => {
    const job = ['sh', '-c', 'printf "[%s]" "$@"; exit 7', 'sh', 'a b', '', '*']
    const ended = await holdfast('run', 'job', '--', ...job).ended
    expect(ended).toEqual({ code: 7, output: '[a b][][*]' })
    const { output } = await start([link, 'run', 'job', '--', 'env'], { ...env, 'a.b': 'c' }).ended
    expect(output.split('\n')).toContain(`PATH=${PATH}`)
    expect(output).not.toMatch(/^(LD_|LC_|NODE)|node\/bin/m)
    // In a path with spaces, pip starts its scripts through /bin/sh, which may drop such a name.
    if (kind === 'archive') expect(output.split('\n')).toContain('a.b=c')
  })

  test('run passes on a signal, and its guard ends the job after a kill', async () => {
    const trapping = run('trap "exit 9" TERM; echo started; while :; do sleep 0.1; done')
    await trapping.said(/started/)
    expect(await trapping.stop()).toMatchObject({ code: 9 })
    const killed = run('sleep 1; echo started; sleep 60; echo survived')
    await killed.said(/started/)
    expect((await killed.stop('SIGKILL')).output).toBe('started\n')
  })

  test('console serves its page', async () => {
    const page = await holdfast('console', '--port', `${await getPort()}`).said(/http:\S+/)
    expect(await (await fetch(page)).text()).toContain('page/main.js')
  })

  test('agent serves a program', async () => {
    await holdfast('agent', '--socket', `${link}.sock`).said(/listens/)
    expect(await lockInPython({ HOLDFAST_AGENT: `${link}.sock` })).toEqual({
      code: 0,
      output: 'EX\n',
    })
  })

  if (kind === 'wheel') {
    test('Python finds the command without an activated venv', async () => {
      expect(await lockInPython(env)).toEqual({ code: 0, output: 'EX\n' })
    })
  }
}

function testNode(kind: string): void {
  const link = join(folder, kind)
  const node = (store: string) => start([link, 'node', '--store', store, '--port', '0'])

  test('node grants a lock on SQLite, and stops at a signal', async () => {
    const { said, stop } = node('sqlite:holdfast.db')
    await said(/has recovered/)
    const words = ['run', '--address', await said(/ws:\/\/[\d.:]+/), 'job', '--', 'sleep', '0']
    expect(await start([link, ...words]).ended).toEqual({ code: 0, output: '' })
    expect(await stop()).toMatchObject({ code: 0 })
  })

  test.for(['postgres', 'etcd'])('node has the driver to dial %s', async (scheme) => {
    const { said, stop } = node(`${scheme}://127.0.0.1:${await getPort()}/shop`)
    await said(/ECONNREFUSED/)
    await stop('SIGKILL')
  })
}

test('a release says when it has no runtime', () => {
  vi.stubEnv('PATH', PATH)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(buildStandalone(folder, version).join()).toMatch(/^NOT BUILT.* need (micromamba|Linux)/s)
})

describe.skipIf(missingFor(STANDALONE).length > 0)(`with ${STANDALONE.needs.join(', ')}`, () => {
  beforeAll(async () => {
    await shell('npx -y pnpm@12 --dir "$CHECKOUT" tarballs "$PWD/npm"')
    expect(buildStandalone(folder, version)).toEqual([])
    await shell(`mkdir tools 'an archive'
      for tool in sh sleep env; do ln -s "$(command -v $tool)" tools; done
      python3 -m venv 'a venv'
      'a venv/bin/pip' install --no-index --find-links python holdfast
      tar -xf command/*.tar.gz -C 'an archive' --strip-components=1
      ln -s 'a venv/bin/holdfast' wheel
      ln -s 'an archive/bin/holdfast' archive`)
  })

  test('both have the same files and licences, and no path of the build', async () => {
    await shell("diff -r 'an archive' 'a venv'/lib/*/site-packages/holdfast/_runtime")
    const notices = await shell("cd 'an archive'; cat LICENSE THIRD-PARTY-NOTICES.md")
    for (const name of ['nodejs', 'openssl', 'icu', 'libstdcxx', 'pg', 'ws']) {
      expect(notices).toContain(`\n## ${name} `)
    }
    expect(notices).toContain('GNU GENERAL PUBLIC LICENSE')
    const paths = `grep -rlF -e holdfast-standalone- -e "$CHECKOUT" 'an archive' || test $? = 1`
    expect(await shell(paths)).toBe('')
  })

  test('the wheel needs the glibc that the manual says, and adds only the command', async () => {
    const [, minor] = /manylinux_2_(\d+)_/.exec(await shell('ls python')) ?? []
    const page = readFileSync(join(CHECKOUT, 'apps/docs/start/install.md'), 'utf8')
    expect(page).toContain(`glibc 2.${minor} `)
    const line = '. "$0/a venv/bin/activate"; holdfast --version; command -v node'
    expect((await start(['sh', '-c', line, folder]).ended).output).toBe(`${version}\n`)
  })

  describe.each(['wheel', 'archive'])('a symlink to the command of the %s', (kind) => {
    describe('beside `holdfast up`', () => testCommand(kind))
    testNode(kind)
  })
})
