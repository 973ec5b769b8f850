import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, closeSync, existsSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

export interface ProcessOptions extends Pick<SpawnOptions, 'env' | 'uid' | 'gid'> {
  readonly cwd: string
  /** Default: `server.log` in `cwd`. */
  readonly log?: string | undefined
}

const START_MS = 300_000

/** A program that a test can kill, freeze and start again. */
export class ServerProcess {
  readonly #command: readonly string[]
  readonly #options: SpawnOptions
  readonly #log: string
  #child: ChildProcess | undefined

  constructor(command: readonly string[], { log, ...options }: ProcessOptions) {
    this.#command = command
    this.#options = options
    this.#log = log ?? join(options.cwd, 'server.log')
    this.start()
  }

  /** `undefined` while the program does not run. */
  get pid(): number | undefined {
    const child = this.#child
    return child?.exitCode === null && child.signalCode === null ? child.pid : undefined
  }

  /** Does nothing while the program runs. */
  start(): void {
    if (this.pid !== undefined) return
    const [program = '', ...args] = this.#command
    const log = openSync(this.#log, 'a')
    this.#child = spawn(program, args, { ...this.#options, stdio: ['ignore', log, log] })
    this.#child.on('error', (error) => appendFileSync(this.#log, `${error}\n`))
    closeSync(log)
  }

  /** Polls until `isReady` resolves with a truthy value. If it never does, kills the program and shows its log. */
  async until(
    isReady: () => Promise<unknown>,
    { restarts = false }: { restarts?: boolean } = {},
  ): Promise<void> {
    const deadline = performance.now() + START_MS
    while (!(await isReady().catch(() => false))) {
      if (restarts) this.start()
      if (this.pid === undefined || performance.now() > deadline) {
        await this.kill()
        const log = readFileSync(this.#log, 'utf8').slice(-2_000)
        throw new Error(`This server did not start: ${this.#command.join(' ')}\n${log}`)
      }
      await delay(100)
    }
  }

  /** Stops, continues or kills the program, and on Linux also its children. */
  signal(signal: NodeJS.Signals): void {
    const { pid } = this
    if (pid === undefined) return
    const list = `/proc/${pid}/task/${pid}/children`
    if (existsSync(list)) {
      // A stopped program neither adds to the list nor reaps those in it.
      process.kill(pid, 'SIGSTOP')
      for (const child of readFileSync(list, 'utf8').match(/\d+/g) ?? [])
        process.kill(Number(child), signal)
    }
    process.kill(pid, signal)
  }

  /** Resolves when the program has ended. With any other signal than SIGKILL, it ends its children itself. */
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const child = this.#child
    if (child === undefined || this.pid === undefined) return
    if (signal === 'SIGKILL') this.signal(signal)
    else child.kill(signal)
    await once(child, 'exit')
  }
}
