import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { onHost } from '../network/hosts.ts'

const wallClock = new URL('../processes/wall-clock.ts', import.meta.url).href

/** A process on a simulated host that takes commands from the harness. */
export interface Program<Command, Answer> {
  readonly name: string
  readonly pid: number
  readonly gone: Promise<unknown>
  signal(signal: NodeJS.Signals): void
  send(command: Command): void
  /** Resolves with the next message of the program. Rejects when the program has ended. */
  ask(command: Command): Promise<Answer>
}

export interface ProgramOptions {
  readonly file: URL
  readonly host: string
  /** The program finds these in the variable `NEMESIS_CLIENT`. */
  readonly settings: { readonly name: string }
  readonly log: string
}

export async function startProgram<Command extends object | string, Answer>(
  options: ProgramOptions,
): Promise<Program<Command, Answer>> {
  const { file, host, settings, log } = options
  const [enter = '', ...enterArgs] = onHost(host)
  const runtime = [
    process.execPath,
    ...process.execArgv,
    `--import=${wallClock}`,
    fileURLToPath(file),
  ]
  const output = openSync(log, 'a')
  const child = spawn(enter, [...enterArgs, ...runtime], {
    env: { ...process.env, NEMESIS_CLIENT: JSON.stringify(settings) },
    stdio: ['ignore', output, output, 'ipc'],
  })
  closeSync(output)
  await once(child, 'spawn')
  const gone = once(child, 'exit')
  // Sending to a process that has exited fails; `gone` reports that.
  const send = (command: Command): void => void child.send(command, () => undefined)
  return {
    name: settings.name,
    pid: child.pid ?? 0,
    gone,
    signal: (signal) => void child.kill(signal),
    send,
    async ask(command) {
      send(command)
      const message = await Promise.race([once(child, 'message'), gone.then(() => undefined)])
      if (message === undefined) throw new Error(`${settings.name} has ended: see its log`)
      return message[0] as Answer
    },
  }
}
