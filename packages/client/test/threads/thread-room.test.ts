// @module-tag extended
import { execFile, spawnSync } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const module = new URL('../../src/connection/thread/thread-room.ts', import.meta.url)

/** Lowers its own limit to just what `roomForThread` asks for, and starts a thread. */
const program = `
  import { execFileSync } from 'node:child_process'
  import { readFileSync } from 'node:fs'
  import { Worker } from 'node:worker_threads'
  import { roomForThread } from '${module}'
  function leave(mib) {
    const used = 1_024 * /VmSize:\\s+(\\d+)/.exec(readFileSync('/proc/self/status', 'latin1'))[1]
    execFileSync('prlimit', ['--pid=' + process.pid, '--core=0', '--as=' + (used + mib * 2 ** 20) + ':'])
  }
  leave(200)
  const { message } = await Promise.try(roomForThread, 16).catch((error) => error)
  leave(4 + Number(/needs (\\d+)/.exec(message)[1]))
  const options = { eval: true, execArgv: [], resourceLimits: { codeRangeSizeMb: 16 } }
  new Worker('console.log("runs")', options)`

test.runIf(spawnSync('prlimit', ['--version']).status === 0)(
  'a thread that is found to fit does not abort the process (needs prlimit)',
  async () => {
    const words = ['--input-type=module', '-e', program]
    expect((await promisify(execFile)(process.execPath, words)).stdout).toBe('runs\n')
  },
)
