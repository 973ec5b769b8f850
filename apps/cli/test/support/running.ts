/** Processes whose output a test follows. */
import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { listProcesses } from '../../src/processes/process-list.ts'

export const command: string = fileURLToPath(new URL('../../src/main.ts', import.meta.url))
export const SOURCE = '--conditions=@holdfast/source'

/** `pnpm test:extended` runs each test at its full size. */
export const isOnDemand = process.env['MODE'] === 'on-demand'

/** How a process ended, and all that it said. */
export interface Ended {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  readonly stdout: string
  readonly stderr: string
}

export interface Running {
  readonly child: ChildProcess
  readonly ended: Promise<Ended>
  /** Resolves when standard output has the text. */
  said(text: string): Promise<void>
  /** What the process has written so far. */
  stdout(): string
  stderr(): string
}

/** Runs the `holdfast` command. */
export function startCommand(args: readonly string[], more: NodeJS.ProcessEnv = {}): Running {
  const env = { ...process.env, ...more }
  return watch(spawn(process.execPath, [SOURCE, command, ...args], { env }))
}

export function watch(child: ChildProcess): Running {
  let stdout = ''
  let stderr = ''
  let waiting: (() => boolean)[] = []
  child.stdout?.on('data', (chunk: Buffer) => {
    stdout += chunk.toString('utf8')
    waiting = waiting.filter((check) => !check())
  })
  child.stderr?.on('data', (chunk: Buffer) => {
    stderr += chunk.toString('utf8')
  })
  const ended = new Promise<Ended>((resolve) => {
    child.once('close', (code, signal) => resolve({ code, signal, stdout, stderr }))
  })
  return {
    child,
    ended,
    stdout: () => stdout,
    stderr: () => stderr,
    said: (text) =>
      new Promise((resolve, reject) => {
        const check = (): boolean => {
          if (!stdout.includes(text)) return false
          resolve()
          return true
        }
        if (!check()) waiting.push(check)
        void ended.then(() =>
          reject(new Error(`ended without saying "${text}": ${stderr || stdout}`)),
        )
      }),
  }
}

/** The number of a process that the command says in its first line. */
export async function pidSaid(running: Running): Promise<number> {
  await running.said('\n')
  return Number.parseInt(running.stdout(), 10)
}

export const isRunning = (sought: number) => listProcesses().some(({ pid }) => pid === sought)
