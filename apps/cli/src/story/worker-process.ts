import { type ChildProcess, spawn } from 'node:child_process'
import type { Children } from '../processes/children.ts'
import type { WorkerCommand, WorkerEvent } from './worker-messages.ts'

export interface WorkerProcessOptions {
  /** The file of the `holdfast` command. */
  readonly command: string
  readonly name: string
  readonly role: 'writer' | 'reader'
  readonly file: string
  readonly addresses: readonly string[]
  readonly clientToken: string
  readonly children: Children
  readonly onEvent: (event: WorkerEvent) => void
}

/** A worker in a process of its own. */
export interface WorkerProcess {
  readonly name: string
  readonly pid: number | undefined
  /** Resolves when the process has ended. */
  readonly gone: Promise<void>
  order(order: WorkerCommand): void
  kill(signal: NodeJS.Signals): void
}

export function startWorkerProcess(options: WorkerProcessOptions): WorkerProcess {
  const { command, name, role, file, addresses, clientToken } = options
  const args = [command, 'story-worker', role, name, file, ...addresses]
  const child = spawn(process.execPath, [...process.execArgv, ...args], {
    detached: true,
    // JSON could not carry the tokens.
    serialization: 'advanced',
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    env: { ...process.env, HOLDFAST_CLIENT_TOKEN: clientToken },
  })
  options.children.add(child)
  child.on('message', (event: WorkerEvent) => options.onEvent(event))
  return {
    name,
    pid: child.pid,
    gone: goneOf(child),
    order(order) {
      // `gone` tells when the worker has ended, so an error of this message is ignored.
      if (child.connected) child.send(order, () => undefined)
    },
    kill: (signal) => void child.kill(signal),
  }
}

function goneOf(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    child.once('error', () => resolve())
    child.once('exit', () => resolve())
  })
}
