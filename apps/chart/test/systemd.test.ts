// @module-tag extended
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { CHECKOUT, DEPLOY, folderOfTest, needs, run, words } from './support/programs.ts'

needs(['systemd-analyze'])

const UNIT = join(DEPLOY, 'holdfast@.service')
const setting = (key: string) =>
  [...readFileSync(UNIT, 'utf8').matchAll(new RegExp(`^${key}=(.*)`, 'gm'))].flatMap(([, value]) =>
    words(value),
  )

async function systemCalls(names: readonly string[]): Promise<readonly string[]> {
  const groups = names.filter((name) => name.startsWith('@'))
  if (groups.length === 0) return names
  const listed = await run(['systemd-analyze', 'syscall-filter', ...groups])
  return [...names, ...(await systemCalls(listed.match(/(?<=^ +)[@\w-]+$/gm)))]
}

test('systemd understands the unit, and rates its exposure below 3', async () => {
  expect(await run(['sh', '-c', 'systemd-analyze verify "$0" 2>&1', UNIT])).toBe('')
  const report = await run(['systemd-analyze', 'security', '--offline=true', UNIT])
  expect(Number(/Overall exposure level.*: ([\d.]+)/.exec(report)?.[1])).toBeLessThan(3)
})

describe('under strace', () => {
  needs(['strace', 'unshare', 'ip', 'pgrep'], { root: true })

  test('a node that proves its predecessor dead does only what the unit allows', async () => {
    const state = folderOfTest()
    const trace = join(state, 'trace')
    // Without a proof of death, the second node would wait for ten minutes.
    const flags = words(`node --host 0.0.0.0 --data-dir ${state}/n1 --socket-path ${state}/sock
      --store sqlite:${state}/store.db --outage-ms 600000 --single-node-outage-ms 600000`)
    const holdfast = [
      process.execPath,
      '--conditions=@holdfast/source',
      join(CHECKOUT, 'apps/cli/src/main.ts'),
    ]
    for (const signal of ['SIGKILL', 'SIGTERM']) {
      const traced = `ip link set lo up; exec strace -fAo ${trace} "$@"`
      const strace = spawn('unshare', ['--net', 'sh', '-ec', traced, 'sh', ...holdfast, ...flags], {
        env: { PATH: process.env['PATH'] },
      })
      const kill = async (how: string) =>
        process.kill(Number(await run(`pgrep -P ${strace.pid}`)), how)
      onTestFinished(() =>
        kill('SIGKILL').then(
          () => undefined,
          () => undefined,
        ),
      )
      await once(strace.stdout, 'data')
      const job = words(`run --address unix:${state}/sock -w 60s order -- echo mine`)
      expect(await run([...holdfast, ...job])).toBe('mine\n')
      await Promise.all([once(strace, 'exit'), kill(signal)])
    }
    const text = readFileSync(trace, 'utf8')
    const seen = (pattern: RegExp) => [
      ...new Set([...text.matchAll(pattern)].map(([, one]) => one)),
    ]
    const allowed = await systemCalls(setting('SystemCallFilter'))
    expect(allowed).toEqual(expect.arrayContaining(seen(/^\d+ +(\w+)\(/gm)))
    expect(setting('RestrictAddressFamilies')).toEqual(
      expect.arrayContaining(seen(/ socket\((\w+)/g)),
    )
    // ProtectSystem leaves /dev alone. The folder of a login session is only one of the places for the token.
    const writable = [state, '/dev/shm', '/dev/null', '/run/user', ...setting('ReadWritePaths')]
    const written = seen(/ openat\(AT_FDCWD, "([^"]+)", O_(?:WRONLY|RDWR)/g)
    expect(written.join()).toContain('/dev/shm/holdfast')
    expect(written.filter((path) => !writable.some((folder) => path.startsWith(folder)))).toEqual(
      [],
    )
    expect(
      ['PrivateTmp', 'DynamicUser', 'RemoveIPC', 'ProcSubset', 'MemoryDenyWriteExecute'].flatMap(
        setting,
      ),
    ).toEqual([])
  })
})
