import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { waitUntil } from '../failover/wait.ts'
import { prove } from '../faults/testbed.ts'
import { onHost } from '../network/hosts.ts'
import type { Port } from '../network/switch.ts'
import { hostOf } from '../processes/node-set.ts'

export interface Launch {
  readonly argv: readonly string[]
  readonly env?: NodeJS.ProcessEnv
  /** The first command. */
  readonly input?: string
}

/**
 * A program in any language, with its children. It prints lines such as `held NAME TIME`, by the wall clock, which
 * even a shell can read.
 */
export class Contender {
  readonly #child: ChildProcess
  readonly #exit: Promise<unknown>
  readonly #saidAt = new Map<string, number>()

  constructor(port: Port, { argv, env, input }: Launch, log: string) {
    const [program = '', ...args] = [...onHost(hostOf(port)), ...argv]
    const errors = openSync(log, 'a')
    this.#child = spawn(program, args, {
      env: { ...process.env, ...env },
      stdio: ['pipe', 'pipe', errors],
      detached: true,
    })
    closeSync(errors)
    this.#exit = once(this.#child, 'exit')
    this.#child.stdin?.on('error', () => undefined)
    createInterface(this.#child.stdout as Readable).on('line', (line) => {
      const [word, name, at] = line.split(' ')
      if (at) this.#saidAt.set(`${word} ${name}`, Number(at))
    })
    if (input !== undefined) this.send(input)
  }

  get isGone(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null
  }

  send(line: string): void {
    this.#child.stdin?.write(`${line}\n`)
  }

  /** The time of the last such line. */
  saidAt(words: string): number | undefined {
    return this.#saidAt.get(words)
  }

  async hear(words: string): Promise<number> {
    await waitUntil(`a program says "${words}"`, () => this.saidAt(words) ?? this.isGone)
    prove(this.#saidAt.has(words), `a program ended before it said "${words}"`)
    return Number(this.saidAt(words))
  }

  signal(signal: NodeJS.Signals): void {
    if (!this.isGone) process.kill(-Number(this.#child.pid), signal)
  }

  async stop(): Promise<void> {
    this.signal('SIGTERM')
    await this.#exit
  }
}
