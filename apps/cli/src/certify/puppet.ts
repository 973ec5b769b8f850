/**
 * Drives the client program under test (puppet). `apps/docs/reference/agent-protocol.md` lists its commands and
 * replies.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { setTimeout as delay, setImmediate as turn } from 'node:timers/promises'
import { listProcesses } from '../processes/process-list.ts'
import { signalEach } from '../processes/tree-search.ts'
import { ObservedLock } from './observed-lock.ts'

const OUTPUT_KEPT = 600

export interface PuppetOptions {
  readonly command: readonly string[]
  readonly env: NodeJS.ProcessEnv
  /** The agents that the puppet has started. */
  readonly pids?: () => readonly number[]
}

export class Puppet {
  /** How its process exited. Set once the harness has read all its output. */
  end: string | undefined
  /** Why it could not be started. */
  startError: NodeJS.ErrnoException | undefined
  /** The first malformed reply. */
  wrongAnswer: string | undefined
  /** The tail of its standard error and of the output lines that are not replies. */
  output = ''
  forked: number | undefined
  /** The optional trials that it has named with `can`. */
  readonly offers: Set<string | undefined> = new Set()
  readonly holdings: ObservedLock[] = []
  readonly #child: ChildProcessWithoutNullStreams
  readonly #agents: () => readonly number[]
  readonly #startedAt = Date.now()
  /** Start time by pid of every descendant seen so far. Its parent may have died since. */
  readonly #seen = new Map<number, string>()

  constructor({ command: [file = '', ...argv], env, pids = () => [] }: PuppetOptions) {
    this.#agents = pids
    this.#child = spawn(file, argv, { env, detached: true })
    const { stdin, stdout, stderr } = this.#child
    // The pipe breaks when the puppet dies. The event `exit` reports that.
    stdin.on('error', () => undefined)
    stderr.setEncoding('utf8').on('data', (text: string) => this.#keep(text))
    createInterface({ input: stdout }).on('line', (line) => this.#onLine(line))
    this.#child.once('error', (error) => {
      this.startError = error
    })
    this.#child.once('exit', (code, signal) => void this.#onExit(signal ?? `exit code ${code}`))
  }

  lock(name: string): ObservedLock {
    const holding = new ObservedLock(name)
    if (this.end !== undefined) holding.end = this.end
    this.holdings.push(holding)
    this.order(`lock ${name}`)
    return holding
  }

  order(line: string): void {
    this.#child.stdin.write(`${line}\n`)
  }

  endInput(): void {
    this.#child.stdin.end()
  }

  /**
   * Signals the program even behind a wrapper such as `go run`. Skips its agents and the child created by
   * `fork`.
   */
  signal(signal: NodeJS.Signals): void {
    this.#processTree([])
    signalEach(this.#processTree([...this.#agents(), this.forked]).toReversed(), signal)
  }

  /** True if the pid in `forked` is a live descendant of the puppet. */
  hasFork(): boolean {
    return this.#processTree([])
      .slice(1)
      .some((pid) => pid === this.forked)
  }

  /** Kills all its processes. */
  dispose(): void {
    this.#processTree([])
    const left = listProcesses().filter(({ pid, start }) => this.#seen.get(pid) === start)
    signalEach(
      left.map(({ pid }) => pid),
      'SIGKILL',
    )
    this.#child.kill('SIGKILL')
    for (const stream of this.#child.stdio) stream?.destroy()
  }

  /** The puppet and its descendants, parents first. */
  #processTree(spared: readonly (number | undefined)[]): readonly number[] {
    const { pid: root, exitCode, signalCode } = this.#child
    if (root === undefined || (exitCode ?? signalCode) !== null) return []
    const all = listProcesses().filter(({ pid }) => !spared.includes(pid))
    const family = [root]
    for (const above of family)
      family.push(...all.filter(({ parent }) => parent === above).map(({ pid }) => pid))
    for (const { pid, start } of all) if (family.includes(pid)) this.#seen.set(pid, start)
    return family
  }

  /**
   * A child of the puppet may keep the pipe open, so the harness cannot wait for EOF. One event loop turn
   * drains it.
   */
  async #onExit(how: string): Promise<void> {
    await delay(10)
    await turn()
    this.end = `ended (${how})`
    for (const holding of this.holdings) holding.end ??= this.end
  }

  #onLine(line: string): void {
    const [word, name, ...rest] = line.trim().split(' ')
    const holding = this.holdings.findLast((one) => one.name === name)
    if (word === 'forked') this.forked = Number(name)
    else if (word === 'can') this.offers.add(name)
    else if (holding === undefined) this.#keep(`${line}\n`)
    else if (!this.#take(holding, word, rest.join(' '))) this.wrongAnswer ??= line.slice(0, 200)
  }

  /** Returns false for a malformed reply. */
  #take(holding: ObservedLock, word: string | undefined, rest: string): boolean {
    if (word === 'trusted') {
      const at = Number(rest)
      holding.trustedAt = Math.max(holding.trustedAt, Math.floor(at))
      // With a time in other units, or from another clock, each trial would pass.
      return (
        at >= (holding.grantedAt === undefined ? Number.NaN : this.#startedAt) &&
        at < Date.now() + 2
      )
    }
    if (word === 'granted') {
      holding.grantedAt = Date.now()
      if (/^\d+$/.test(rest)) holding.token = BigInt(rest)
      return holding.token !== undefined || rest === '-'
    }
    if (word === 'unlocked') holding.isUnlocked = true
    else if (word === 'lost') holding.end ??= 'reported the loss of its lock'
    else if (word === 'failed') holding.end ??= `failed to get its lock (${rest.slice(0, 200)})`
    else return false
    return true
  }

  #keep(text: string): void {
    this.output = `${this.output}${text}`.slice(-OUTPUT_KEPT)
  }
}
