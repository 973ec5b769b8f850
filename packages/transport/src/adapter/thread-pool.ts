/** libuv's thread pool serves name lookups and files for all threads of a process, and the program may have filled it. */
import type { Millis } from '@holdfast/primitives'
import { clearTimeout, setImmediate, setTimeout } from '../timers.ts'

/** True if the work has not settled in that time. */
export function isLate(work: Promise<unknown>, ms: Millis): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(true), ms)
    const end = (): void => {
      clearTimeout(timer)
      resolve(false)
    }
    work.then(end, end)
  })
}

let probe: Promise<void> | undefined

/** True if the pool takes longer for a job that needs no time. This tells a full pool from a slow resolver or disk. */
export async function isPoolFull(ms: Millis): Promise<boolean> {
  probe ??= new Promise((resolve) =>
    process.getBuiltinModule('node:crypto').randomBytes(1, () => {
      probe = undefined
      resolve()
    }),
  )
  const own = probe
  // After synchronous work, timers fire before the event loop reads the pool's results.
  if (await isLate(own, ms)) await new Promise((resolve) => setImmediate(resolve))
  return probe === own
}

const helpers = new Map<string, Promise<string | undefined>>()

/**
 * Runs a script in a process of its own, which has its own pool, and may hang without stopping a thread of the program.
 * Resolves with its output, or with `undefined` if it fails or cannot start. Equal calls share one process.
 */
export function runOutsidePool(script: string): Promise<string | undefined> {
  return helpers.getOrInsertComputed(script, () =>
    runNode(script)
      .catch(() => undefined)
      .finally(() => helpers.delete(script)),
  )
}

async function runNode(script: string): Promise<string | undefined> {
  // A packaged application would start itself again.
  if (!/[\\/]node(js|\.exe)?$/i.test(process.execPath)) return undefined
  const { execFile } = process.getBuiltinModule('node:child_process')
  const options = { env: { ...process.env, NODE_OPTIONS: '' }, windowsHide: true }
  return await new Promise((resolve) =>
    execFile(process.execPath, ['-e', script], options, (error, output) =>
      resolve(error ? undefined : output),
    ),
  )
}
