import { type ChildProcess, fork } from 'node:child_process'
import { on } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { Stages } from '../measure/profile.ts'

export type ChildName =
  | 'echo'
  | 'delaying-relay'
  | 'bare'
  | 'bystander'
  | 'flooder'
  | 'member'
  | 'modest'
  | 'node'
  | 'daemon'
  | 'master'
  | 'far-on-store'
  | 'client'
  | 'console'
  | 'crowd'
  | 'host'
  | 'joiner'
  | 'packed-replica'
  | 'names'

/** Another process that takes part in a measurement. */
export interface BenchChild extends AsyncDisposable {
  readonly pid: number
  send(message: string): void
  /** Resolves with the process's next message. Rejects if it exits first. */
  receive(): Promise<string>
  /** The CPU time that the process has used, in ms. */
  cpuMs(): Promise<number>
  /** How many bytes of its heap are in use, after a garbage collection. */
  heapBytes(): Promise<number>
  startProfile(): Promise<unknown>
  stopProfile(): Promise<Stages>
}

const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

/**
 * Only for a process that needs it. A large heap has a large young generation, whose pages
 * are slow at first.
 */
const LARGE_HEAP_FLAG = '--max-old-space-size=12288'

export function startChild(name: ChildName, ...args: readonly (string | number)[]): BenchChild {
  const file = fileURLToPath(new URL(`./${name}.ts`, import.meta.url))
  const execArgv = name === 'names' ? [...process.execArgv, LARGE_HEAP_FLAG] : process.execArgv
  const child = fork(file, args.map(String), {
    execArgv,
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  running.add(child)
  const gone = new Promise((resolve) => child.once('exit', resolve))
  const messages = on(child, 'message', { close: ['exit'] })
  const receive = async (): Promise<string> => {
    const { value, done } = await messages.next()
    if (done !== true) return String(value[0])
    throw new Error(`the process "${name}" ended with exit code ${child.exitCode}`)
  }
  const ask = (question: string): Promise<string> => {
    child.send(question)
    return receive()
  }
  return {
    pid: child.pid ?? 0,
    // `receive` reports a process that has exited.
    send: (message) => void child.send(message, () => undefined),
    receive,
    cpuMs: async () => Number(await ask('cpu')),
    heapBytes: async () => Number(await ask('heap')),
    startProfile: () => ask('profile'),
    stopProfile: async () => JSON.parse(await ask('stages')) as Stages,
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await gone
      running.delete(child)
    },
  }
}
