// @module-tag extended
import { execFile, spawnSync } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const module = new URL('../../src/connection/thread/thread-room.ts', import.meta.url)

/** Lowers its own limit to just what `startThread` asks for, starts a thread, and takes what it can of the room. */
const program = `
  import { execFileSync } from 'node:child_process'
  import { readFileSync } from 'node:fs'
  import { startThread } from '${module}'
  function leave(mib) {
    const used = 1_024 * /VmSize:\\s+(\\d+)/.exec(readFileSync('/proc/self/status', 'latin1'))[1]
    execFileSync('prlimit', ['--pid=' + process.pid, '--core=0', '--as=' + (used + mib * 2 ** 20) + ':'])
  }
  const start = () => startThread('', { execArgv: [], resourceLimits: { codeRangeSizeMb: 16 } })
  leave(200)
  const { message } = await Promise.try(start).catch((error) => error)
  leave(4 + Number(/needs (\\d+)/.exec(message)[1]))
  start().on('exit', () => console.log('runs'))
  globalThis.taken = await Promise.try(() => new ArrayBuffer(300 * 2 ** 20)).catch(() => undefined)`

test.runIf(spawnSync('prlimit', ['--version']).status === 0)(
  'a thread that is found to fit does not abort the process (needs prlimit)',
  async () => {
    const words = ['--input-type=module', '-e', program]
    expect((await promisify(execFile)(process.execPath, words)).stdout).toBe('runs\n')
  },
)
