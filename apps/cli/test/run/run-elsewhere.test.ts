// @module-tag extended
/** `holdfast run` on imitated systems, and when it crashes. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { startPlayCluster } from '../support/play-cluster.ts'
import { isRunning, pidSaid } from '../support/running.ts'

const cluster = await startPlayCluster({ nodes: 1 })
const preload = `--import=${new URL('./other-system.ts', import.meta.url)}`
const on = (system: string, more = {}) => ({ IMITATE: system, NODE_OPTIONS: preload, ...more })
const takeAway = (name: string) => cluster.holdfast(['release', name, '--force', '--yes']).ended

async function writeScript(file: string, text: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true })
  await writeFile(file, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
}

test('without /proc and ps, a lost lock ends the command and its child', async () => {
  const job = ['/bin/sh', '-c', '/bin/sleep 600 & echo $!; wait']
  const running = cluster.holdfast(['run', 'blind', ...job], on('linux', { PATH: '/none' }))
  const pid = await pidSaid(running)
  await takeAway('blind')
  expect([(await running.ended).code, isRunning(pid)]).toEqual([76, false])
})

test('on macOS the guard ends the work of a killed `run`', async () => {
  const job = ['sh', '-c', 'sleep 600 & echo $!; wait']
  // The guard has no preload. Without its mark and its pipe, only its parents lead to the process.
  const hidden = ['env', '-i', ...job]
  const running = cluster.holdfast(['run', 'mac', ...hidden], on('darwin'))
  const pid = await pidSaid(running)
  await cluster.holdfast(['show', 'mac']).ended
  running.child.kill('SIGKILL')
  await expect.poll(() => isRunning(pid)).toBe(false)
})

test('on Windows a script starts through cmd.exe, and taskkill ends its processes', async () => {
  const folder = await folderOfTest()
  const comspec = join(folder, 'cmd.exe')
  await writeFile(join(folder, 'npm.cmd'), '@echo off')
  await writeScript(comspec, 'echo $$ "$@"; exec /bin/sleep 600')
  await writeScript(join(folder, 'System32/taskkill.exe'), `echo "$@" > ${folder}/killed`)
  const windows = on('win32', { comspec, SystemRoot: folder, PATH: folder, PATHEXT: '.cmd' })
  const running = cluster.holdfast(['run', 'windows', 'npm', 'run', 'a&b'], windows)
  const pid = await pidSaid(running)
  await takeAway('windows')
  const { code, stdout } = await running.ended
  expect([code, stdout]).toEqual([76, expect.stringMatching(/\/c ".*npm\.cmd" "run" "a&b""\n/)])
  expect(await readFile(join(folder, 'killed'), 'utf8')).toBe(`/pid ${pid} /t /f\n`)
})

test.each(['up', 'demo'])('on Windows `%s` says what it needs', async (name) => {
  const { code, stderr } = await cluster.holdfast([name], on('win32')).ended
  expect([code, stderr]).toEqual([69, expect.stringContaining('run it in WSL')])
})

test('a crash of `run` ends its command', async () => {
  const crash = `process.on('SIGWINCH',()=>{throw(1)})`
  const faulty = { NODE_OPTIONS: `--import=data:text/javascript,${crash}` }
  const running = cluster.holdfast(['run', 'crash', '-c', 'echo $$; exec sleep 600'], faulty)
  const pid = await pidSaid(running)
  running.child.kill('SIGWINCH')
  expect((await running.ended).code).toBe(1)
  // A killed process closes its output a moment before it leaves the list.
  await expect.poll(() => isRunning(pid)).toBe(false)
})
