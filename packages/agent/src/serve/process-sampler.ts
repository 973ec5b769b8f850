/** Samples a program's process in the `/proc` of Linux. It never blocks the event loop, which serves others. */
import { readdir, readFile, stat } from 'node:fs/promises'
import { hasProc, stateFrom } from '@holdfast/transport/internal/processes'
import type { ProcessId } from '../lines/types.ts'
import type { ProcessSample } from '../rules/process-watch.ts'

/** Resolves with `undefined` if the agent cannot see the process. */
export type Sampler = (process: ProcessId) => Promise<ProcessSample | undefined>

/** Makes the sampler of one program. */
export function createSampler(): Sampler {
  let folder: string | undefined
  return async (process) => {
    folder ??= await findFolder(process).catch(unseen)
    return folder === undefined ? undefined : await sample(folder).catch(unseen)
  }
}

async function findFolder({ pid, pidNamespace }: ProcessId): Promise<string | undefined> {
  const isInNamespace = async (folder: string): Promise<boolean> =>
    (await stat(`${folder}/ns/pid`).catch(unseen))?.ino === pidNamespace
  // This also finds the process of another user, whose namespace Linux does not show.
  if (hasProc() && (await isInNamespace('/proc/self'))) return `/proc/${pid}`
  // Seen from outside its container, a process has another PID.
  for (const name of await readdir('/proc')) {
    const folder = `/proc/${name}`
    if (Number(name) > 0 && (await isInNamespace(folder)) && (await ownPidOf(folder)) === pid)
      return folder
  }
  return undefined
}

/** The PID that a process has in its own namespace. */
async function ownPidOf(folder: string): Promise<number> {
  return Number(/^NSpid:.*\t(\d+)$/m.exec(await statusOf(folder))?.[1])
}

/** Context switches count, too: a thread that waits for the GIL wakes every 5 ms, but uses almost no CPU time. */
async function sample(folder: string): Promise<ProcessSample> {
  const text = await readFile(`${folder}/stat`, 'latin1')
  // The name is the second field. It is in parentheses, and may itself have some.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const [userTime, systemTime, startTime] = [fields[11], fields[12], fields[19]]
  let [isStopped, progress] = [false, Number(userTime) + Number(systemTime)]
  for (const thread of await readdir(`${folder}/task`)) {
    const status = await statusOf(`${folder}/task/${thread}`)
    isStopped ||= stateFrom(/^State:\t(.)/m.exec(status)?.[1] ?? '', 1) === 'stopped'
    for (const [, count] of status.matchAll(/^\w+_ctxt_switches:\t(\d+)/gm))
      progress += Number(count)
  }
  return { startTime: Number(startTime), isStopped, progress }
}

/** Empty if the thread or process has just ended. */
async function statusOf(folder: string): Promise<string> {
  return await readFile(`${folder}/status`, 'latin1').catch(() => '')
}

function unseen(): undefined {
  return undefined
}
