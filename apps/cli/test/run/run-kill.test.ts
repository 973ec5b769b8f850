// @module-tag extended
/** Nothing holds up the end of the command of `holdfast run`, and none of its processes is overlooked. */
import { execFileSync, spawnSync } from 'node:child_process'
import { closeSync, constants, globSync, openSync, readFileSync, writeSync } from 'node:fs'
import { cp, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { startPlayCluster } from '../support/play-cluster.ts'
import { command, pidSaid, type Running, SOURCE } from '../support/running.ts'
import { Tunnel } from '../support/tunnel.ts'

const cluster = await startPlayCluster({ nodes: 1, timing: 'wan' })
const client = await cluster.connect()
afterAll(() => client.close())
const rival = client.lockspace('default')
const RUN = `'${process.execPath}' ${SOURCE} '${command}' run`
const JOB = 'echo $$; exec sleep 600'
const hasCompiler = spawnSync('cc', ['--version']).status === 0

/** Independent of the code under test: a thread that can run still has memory. */
const isAlive = (pid: number): boolean =>
  globSync(`/proc/${pid}/task/*/statm`).some((file) =>
    /^[1-9]/.test(`${spawnSync('cat', [file]).stdout}`),
  )

async function jobOf(running: Running): Promise<number> {
  const pid = await pidSaid(running)
  onTestFinished(() => void (isAlive(pid) && process.kill(pid, 'SIGKILL')))
  return pid
}

/** Resolves at the next holder's grant. */
const overlaps = (name: string, pid: number) => rival.request(name, () => isAlive(pid))

/** A pipe that is full, and that nobody reads until `drain`. */
async function fullPipe() {
  const path = join(await folderOfTest(), 'pipe')
  execFileSync('mkfifo', [path])
  const descriptor = openSync(path, constants.O_RDWR | constants.O_NONBLOCK)
  expect(() => {
    for (;;) writeSync(descriptor, '\n'.repeat(4_096))
  }).toThrow('EAGAIN')
  onTestFinished(() => closeSync(descriptor))
  return { path, drain: () => cluster.spawn('grep', ['--line-buffered', '.', path]) }
}

async function copyOfSources(): Promise<string> {
  const [copy, own] = [await folderOfTest(), join(command, '../..')]
  for (const name of ['src', 'package.json'])
    await cp(join(own, name), join(copy, name), { recursive: true })
  await symlink(join(own, 'node_modules'), join(copy, 'node_modules'))
  return join(copy, 'src')
}

test('without its watchdog the command does not start', async () => {
  const src = await copyOfSources()
  await rm(join(src, 'processes/guard-process.ts'))
  const words = [SOURCE, join(src, 'main.ts'), 'run', 'unguarded', 'echo', 'started']
  const { code, stdout, stderr } = await cluster.spawn(process.execPath, words).ended
  expect([code, stdout, stderr]).toEqual([126, '', expect.stringContaining('watchdog')])
})

describe.runIf(process.platform === 'linux')(
  'the command is dead before its lock passes on',
  () => {
    test('when the node refuses, and the warning meets a full pipe', async () => {
      const pipe = await fullPipe()
      using tunnel = await Tunnel.open(cluster.addressOf('n1'))
      const line = `exec ${RUN} --address ${tunnel.address} pipe -c '${JOB}' 2> ${pipe.path}`
      const running = cluster.spawn('sh', ['-c', line])
      const pid = await jobOf(running)
      tunnel.close()
      expect(await overlaps('pipe', pid)).toBe(false)
      const reader = pipe.drain()
      expect((await running.ended).code).toBe(76)
      await reader.said('the command was ended')
      expect(reader.stdout()).toMatch(/HoldfastConnectWarning.*the command was ended/s)
    })

    test('when Ctrl-S has stopped the terminal', async () => {
      using tunnel = await Tunnel.open(cluster.addressOf('n1'))
      const line = `exec ${RUN} --json --address ${tunnel.address} terminal -c '${JOB}'`
      const running = cluster.spawn('script', ['-qec', line, '/dev/null'])
      const pid = await jobOf(running)
      running.child.stdin?.write('\u0013')
      tunnel.close()
      expect(await overlaps('terminal', pid)).toBe(false)
      running.child.stdin?.write('\u0011')
      expect(await running.ended).toMatchObject({
        code: 76,
        stdout: expect.stringContaining('"lost"'),
      })
    })

    test('when `run` is stopped from the first moment', async () => {
      const running = cluster.holdfast(['run', 'stopped', '-c', `kill -STOP $PPID; ${JOB}`])
      expect(await overlaps('stopped', await jobOf(running))).toBe(false)
      running.child.kill('SIGCONT')
      expect((await running.ended).code).toBe(76)
    })

    test('when `run` hangs in the read of a file, while its thread keeps the lease', async () => {
      const file = join(await folderOfTest(), 'slow')
      execFileSync('mkfifo', [file])
      const hang = `process.on('SIGWINCH',()=>process.getBuiltinModule('fs').readFileSync('${file}'))`
      const preload = { NODE_OPTIONS: `--import=data:text/javascript,${hang}` }
      const running = cluster.holdfast(['run', 'hung', '-c', JOB], preload)
      const pid = await jobOf(running)
      running.child.kill('SIGWINCH')
      await expect.poll(() => isAlive(pid), { timeout: 30_000 }).toBe(false)
      closeSync(openSync(file, 'w'))
      expect((await running.ended).code).toBe(76)
    })

    test('when `run` is killed after a deploy has removed its files', {
      tags: 'slow',
    }, async () => {
      const src = await copyOfSources()
      const words = [SOURCE, join(src, 'main.ts'), 'run', 'deploy', '-c', JOB]
      const running = cluster.spawn(process.execPath, words)
      const pid = await jobOf(running)
      await rm(src, { recursive: true })
      running.child.kill('SIGKILL')
      await expect.poll(() => isAlive(pid), { timeout: 30_000 }).toBe(false)
    })

    test.for([
      ['its parent', 'env -i PROGRAM 100>&- 101>&- & wait'],
      ['its environment', 'PROGRAM 100>&- 101>&- &'],
      ['its open files', 'env -i PROGRAM &'],
    ])(
      'when a main thread has ended, and it is known only by %s',
      async ([name, line], { skip }) => {
        skip(!hasCompiler, 'needs cc')
        const program = join(await folderOfTest(), 'program')
        execFileSync('cc', [
          '-pthread',
          '-o',
          program,
          join(import.meta.dirname, 'main-thread-ends.c'),
        ])
        using tunnel = await Tunnel.open(cluster.addressOf('n1'))
        const job = ['bash', '-c', line.replace('PROGRAM', program)]
        const running = cluster.holdfast(['run', '--address', tunnel.address, name, ...job])
        const pid = await jobOf(running)
        expect(readFileSync(`/proc/${pid}/status`, 'utf8')).toContain('zombie')
        tunnel.close()
        expect(await overlaps(name, pid)).toBe(false)
        expect((await running.ended).code).toBe(76)
      },
    )

    test('when `run` is killed, and only its open files give a process away', async () => {
      // The root stays, so that `run` has no reason to look for the orphan.
      const line = 'orphan=$(env -i sleep 600 > /dev/null & echo $!); echo $orphan; exec sleep 600'
      const running = cluster.holdfast(['run', 'orphan', '-c', line])
      const pid = await jobOf(running)
      running.child.kill('SIGKILL')
      await expect.poll(() => isAlive(pid), { timeout: 30_000 }).toBe(false)
    })

    test('a notice that meets a full pipe holds up neither a signal nor the unlock', async () => {
      const pipe = await fullPipe()
      const job = `(sleep 2; exec sh -c "echo \\$\\$; exec sleep 600") &`
      const running = cluster.spawn('sh', ['-c', `exec ${RUN} left -c '${job}' 2> ${pipe.path}`])
      const pid = await jobOf(running)
      running.child.kill('SIGTERM')
      expect(await rival.request('left', { timeoutMs: 30_000 }, () => isAlive(pid))).toBe(false)
      await pipe.drain().said('still runs')
      expect((await running.ended).code).toBe(0)
    })
  },
)
