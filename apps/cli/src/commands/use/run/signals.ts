/**
 * Passes the signals of `holdfast run` on to its command, so that each arrives once.
 *
 * The command shares the process group of `run`, and with it the terminal and job control. So a signal to the
 * group, such as Ctrl-C, reaches it without help. A handler cannot see whom a signal was sent to, but an idle shell
 * in the same group (the witness) gets exactly those for the group.
 */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { isatty } from 'node:tty'
import type { ProcessTree } from '../../../processes/work.ts'

/** Stop signals. Forwarded to all of the command's processes, as a terminal would do. */
const TO_ALL: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGQUIT']
/**
 * Signals with an application-defined meaning. They kill a process that does not handle them, so only the
 * root process gets them.
 */
const TO_ROOT: readonly NodeJS.Signals[] = ['SIGHUP', 'SIGUSR1', 'SIGUSR2']
const SIGNALS = [...TO_ALL, ...TO_ROOT]

/** `timeout` signals its child and then the group. So a signal waits this long for its twin, in ms. */
const TWIN_MS = 100
/** A stop signal that returns within this time is the same stop, as when `npm` passes its own on, in ms. */
export const SAME_STOP_MS = 1_000

/** A signal that comes while the command starts is passed on afterwards. Returns the function that ends this. */
export function forwardSignals(
  starting: Promise<ProcessTree | Error>,
  witness: Witness,
): () => void {
  let hasStarted = false
  void starting.then(() => {
    hasStarted = true
  })
  const handlers = SIGNALS.map((signal) => {
    const isStop = TO_ALL.includes(signal)
    let isPending = false
    let lastAt = -Infinity
    const handler = async (): Promise<void> => {
      if (isPending) return
      isPending = true
      const [at, wasRunning] = [performance.now(), hasStarted]
      await delay(TWIN_MS, undefined, { ref: false })
      const groupHasIt = (await witness.got(signal)) && wasRunning
      const work = await starting
      isPending = false
      if (work instanceof Error || (isStop && !groupHasIt && at < lastAt + SAME_STOP_MS)) return
      lastAt = at
      work.forward(signal, { toAll: isStop, groupHasIt })
    }
    process.on(signal, handler)
    return { signal, handler }
  })
  return () => {
    for (const { signal, handler } of handlers) process.off(signal, handler)
  }
}

export interface Witness {
  readonly pid: number | undefined
  /** True when the process group has just got this signal. */
  got(signal: NodeJS.Signals): Promise<boolean>
  end(): void
}

export function startWitness(): Witness {
  // It prints each signal, and answers each line after that. A signal makes `read` fail, like the end of the input.
  const traps = SIGNALS.map((signal) => `trap 'got=1; echo ${signal}' ${signal.slice(3)}`)
  const script = [...traps, 'while read line && echo || [ "$got" ]; do got=; done'].join('; ')
  // Its command line must not match `pkill -f holdfast`, which is no signal to the group.
  const shell = spawn('/bin/sh', ['-c', script], { stdio: ['pipe', 'pipe', 'ignore'], env: {} })
  const gotAt = new Map<string, number>()
  const asking: (() => void)[] = []
  const gone = new Promise((resolve) => shell.on('error', resolve).on('close', resolve))
  shell.stdin?.on('error', () => undefined)
  if (shell.stdout) {
    createInterface(shell.stdout).on('line', (line) =>
      line === '' ? asking.shift()?.() : gotAt.set(line, performance.now()),
    )
  }
  return {
    pid: shell.pid,
    async got(signal) {
      const since = performance.now() - SAME_STOP_MS
      const answer = new Promise<'answered'>((resolve) => asking.push(() => resolve('answered')))
      shell.stdin?.write('\n')
      // Without a shell, as on Windows, only Ctrl-C is known to reach the group.
      if ((await Promise.race([answer, gone])) !== 'answered')
        return signal === 'SIGINT' && isatty(0)
      return (gotAt.get(signal) ?? -Infinity) > since && gotAt.delete(signal)
    },
    end: () => void shell.kill('SIGKILL'),
  }
}
