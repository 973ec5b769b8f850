/** Runs `job-replica.ts` until the test ends. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { onTestFinished } from 'vitest'
import { SOURCE } from '../support/running.ts'

export async function startReplica(url: string, folder: string, options = {}) {
  const args = [SOURCE, join(import.meta.dirname, 'job-replica.ts'), url, JSON.stringify(options)]
  const env = { ...process.env, TMPDIR: folder }
  const child = spawn(process.execPath, args, { env, stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const ask = async (line: string) => {
    child.stdin.write(`${line}\n`)
    return (await lines.next()).value
  }
  await ask('try anything')
  return { ask, pid: child.pid, stop: (signal) => child.kill(signal) && once(child, 'exit') }
}
