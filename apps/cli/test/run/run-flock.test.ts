// @module-tag extended
/** `holdfast run --file` beside the real `flock`. Without that program, the expected values still count. */
import { spawnSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { readRunFlags } from '../../src/commands/use/run/options.ts'
import { readGivenName, shortName } from '../../src/io/name-argument.ts'
import { createProgram } from '../../src/program.ts'
import { folderOfTest } from '../support/folder.ts'
import { startPlayCluster } from '../support/play-cluster.ts'
import { command, SOURCE } from '../support/running.ts'

const cluster = await startPlayCluster({ nodes: 1, timing: 'wan' })
const hasFlock = `${spawnSync('flock', ['-V']).stdout}`.includes('util-linux')
const holdfast = `${process.execPath} ${SOURCE} ${command} run --file`

async function play(locker: string, line: string): Promise<string> {
  const script = `cd '${await folderOfTest()}'; L='${locker}'; ${line}; echo $?`
  const { stdout } = await cluster.spawn('bash', ['-c', script]).ended
  return stdout.trim().split(/\s+/).join(' ')
}

test.runIf(process.platform === 'linux').each([
  ['a real-time signal', `$L f sh -c 'kill -35 $$'`, '163'],
  ['two paths of a file', 'mkdir -p a/b; ln -s a/b l; $L a/f $L -nE7 -w9 l/../f true', '7'],
  ['a long path', 'd=$(printf %0200d/%0200d 0 0); mkdir -p $d; $L $d/f $L -n $d/g ls $d', 'f g 0'],
  ['a file that cannot be made', '$L no/f true', '66'],
  ['a removed folder', 'd=$PWD; mkdir a; cd a; rmdir $d/a; $L $d/f echo ran', 'ran 0'],
  [
    'bytes that are no UTF-8',
    String.raw`V=$'\xfc\n' $L f sh -c 'printf %s "$V$0$1"' $'\xe4\\n' $'\xf6\\n' | od -An -tx1`,
    'fc 0a e4 5c 6e f6 5c 6e 0',
  ],
  [
    'such a variable beside one that sh drops',
    String.raw`env V=$'\xfc' a.b=kept $L f printenv a.b`,
    'kept 0',
  ],
])('%s', async (_, line, expected) => {
  expect(await play(holdfast, line)).toBe(expected)
  if (hasFlock) expect(await play('flock', line)).toBe(expected)
})

const BLIND = 'setpriv --bounding-set -sys_ptrace'
const OTHER = 'setpriv --reuid 65534'

test.runIf(spawnSync('sh', ['-c', `${BLIND} ${OTHER} true`]).status === 0)(
  'a real-time signal to a process of another user (needs root and setpriv)',
  async () => {
    expect(await play(holdfast, `${BLIND} $L f ${OTHER} sh -c 'kill -40 $$'`)).toBe('168')
  },
)

/** The flags that the command reads from a line, or its error. Nothing runs. */
async function read(line: string) {
  const program = await createProgram({ command, chosen: 'run', onExitCode: () => undefined })
  const run = program.commands.find((one) => one.name() === 'run')
  run?.configureOutput({ writeErr: () => undefined, writeOut: () => undefined })
  run?.action(() => undefined)
  return program.parseAsync(['run', ...line.split(' ')], { from: 'user' }).then(
    () => run?.opts(),
    (error) => error.message,
  )
}

async function codeOfFlock(flags: string) {
  const cwd = await folderOfTest()
  return spawnSync('flock', [...flags.split(' '), 'f', 'true'], { cwd }).status
}

describe('spellings', () => {
  test.each([
    ['--nb', { nonblock: true }],
    ['--nonblocking --sh', { nonblock: true, shared: true }],
    ['-enw1.5 -E3', { exclusive: true, nonblock: true, wait: '1.5', conflictExitCode: '3' }],
    ['-sx', { shared: false, exclusive: true }],
    ['-xs', { shared: true, exclusive: false }],
    ['-w 1 --t=2 --co 4 --cl', { wait: '2', conflictExitCode: '4', leaveRunning: true }],
    ['--verb --', { verbose: true }],
  ])('%s is taken', async (flags, options) => {
    expect(await read(`${flags} f true`)).toMatchObject(options)
    if (hasFlock) expect(await codeOfFlock(flags)).toBe(0)
  })

  test.each([
    ['.007', 7],
    ['5.', 5_000],
    ['+5e-1', 500],
  ])('-w %s is a number of seconds', async (wait, waitMs) => {
    expect(readRunFlags('f', { wait })).toMatchObject({ waitMs })
    if (hasFlock) expect(await codeOfFlock(`-w ${wait}`)).toBe(0)
  })

  test.each([
    ['--no', '--no may mean --nonblocking or --no-fork'],
    ['--nb=1', '--nb takes no value'],
    ['-nq', "unknown option '-q'"],
    ['--typo', "unknown option '--typo'"],
  ])('%s is refused, also before a command with -h', async (flags, sentence) => {
    expect(await read(`${flags} f df -h`)).toContain(sentence)
    if (hasFlock) expect(await codeOfFlock(flags)).toBe(64)
  })

  test.each([
    ['-F', 'leave the flag out'],
    ['--unl', 'holdfast release NAME'],
  ])('%s gets the way that works', async (flag, way) => {
    expect(await read(`${flag} f true`)).toContain(way)
  })
})

test.each(['./lock', '../lock', '.', '..', 'a/./b', '/srv/a/../lock', 'a/..'])(
  'the name %s is refused without --file',
  (name) => {
    const refusal = { exitCode: 64, message: expect.stringContaining('add --file') }
    expect(() => readRunFlags(name, {})).toThrow(expect.objectContaining(refusal))
    expect(readRunFlags(name, { fcntl: true }).inodeOf).toBe(name)
  },
)

test.each([
  '/var/lock/nightly',
  'orders/42',
  'job.lock',
  '.hidden/..x/...',
  'https://example.org/',
])('the name %s is taken as it is', (name) => expect(readRunFlags(name, {}).name).toBe(name))

test('a long name is the same lock in each release and in each command', () => {
  const long = 'x'.repeat(256)
  const short = `${'x'.repeat(128)}...85e62acd750c4eb56b7b6a1d66dca5bfaac5f062608a1a893410d0288936c09a`
  expect([shortName(long.slice(1)), shortName(long)]).toEqual([long.slice(1), short])
  expect(`${Buffer.from(readGivenName('the lock', long))}`).toBe(short)
})
