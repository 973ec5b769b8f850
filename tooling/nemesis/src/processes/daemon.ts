import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import type { Duplex } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { onHost } from '../network/hosts.ts'
import type { TamperCommand, TamperReply } from './tampered.ts'

const program = fileURLToPath(new URL('../../../../apps/cli/src/main.ts', import.meta.url))
const tampered = new URL('tampered.ts', import.meta.url).href

export interface DaemonOptions {
  readonly host: string
  /** The flags of `holdfast node`. */
  readonly flags: readonly string[]
  readonly environment: NodeJS.ProcessEnv
  /** The file for the log of the node. New lines are appended. */
  readonly log: string
}

/** A process of `holdfast node`. */
export interface Daemon {
  readonly pid: number
  /** Resolves when the process exits, with the signal's name or `exit code N`. */
  readonly gone: Promise<string>
  readonly isGone: () => boolean
  signal(signal: NodeJS.Signals): void
  /** Injects or heals a clock or disk fault in this process only. */
  tamper(command: TamperCommand): Promise<TamperReply>
}

export async function startDaemon(options: DaemonOptions): Promise<Daemon> {
  const [enter = '', ...enterArgs] = onHost(options.host)
  const runtime = [process.execPath, ...process.execArgv, `--import=${tampered}`, program, 'node']
  const log = openSync(options.log, 'a')
  const child = spawn(enter, [...enterArgs, ...runtime, ...options.flags], {
    env: options.environment,
    stdio: ['ignore', log, log, 'pipe'],
    // Linux shares the CPUs among sessions. Without its own, a daemon would starve beside detached programs.
    detached: true,
  })
  closeSync(log)
  await once(child, 'spawn')
  const control = child.stdio[3] as Duplex
  // The pipe breaks when the node ends, which `gone` reports.
  control.on('error', () => undefined)
  return {
    pid: child.pid ?? 0,
    gone: endOf(child),
    isGone: () => child.exitCode !== null || child.signalCode !== null,
    signal: (signal) => void child.kill(signal),
    async tamper(command) {
      control.write(`${JSON.stringify(command)}\n`)
      const [line] = (await once(control, 'data')) as [Buffer]
      return JSON.parse(line.toString()) as TamperReply
    },
  }
}

async function endOf(child: ChildProcess): Promise<string> {
  const [code, signal] = await once(child, 'exit')
  return signal ?? `exit code ${code}`
}

/** Returns the state of a process as the kernel reports it: `T` when it is stopped. */
export function stateOf(pid: number): string {
  const text = readFileSync(`/proc/${pid}/stat`, 'utf8')
  return text.slice(text.lastIndexOf(')') + 2).charAt(0)
}
