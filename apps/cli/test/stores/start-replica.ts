/** Runs `job-replica.ts` until the test ends. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { onTestFinished } from 'vitest'
import { SOURCE } from '../support/running.ts'

export async function startReplica(url: string, folder: string, options = {}, flags = []) {
  const replica = spawnReplica(url, folder, options, flags)
  await replica.ask('try anything')
  return replica
}

export function spawnReplica(url: string, folder: string, options = {}, flags = []) {
  const program = [join(import.meta.dirname, 'job-replica.ts'), url, JSON.stringify(options)]
  const env = { ...process.env, TMPDIR: folder }
  const child = spawn(process.execPath, [SOURCE, ...flags, ...program], { env })
  let errors = ''
  child.stderr.on('data', (text) => {
    errors += text
    process.stderr.write(text)
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const ask = async (line: string) => {
    child.stdin.write(`${line}\n`)
    return (await lines.next()).value
  }
  const stop = (signal) => child.kill(signal) && once(child, 'exit')
  return { ask, stop, pid: child.pid, stderr: () => errors }
}
