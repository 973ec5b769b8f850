import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, onTestFinished } from 'vitest'

/** What a replica has said. */
interface Said {
  readonly kind: 'loaded' | 'leads' | 'keeps' | 'lost' | 'turn' | 'failed' | 'fact'
  readonly at: number
  readonly from?: number
  readonly token?: string
  readonly pid?: number
  readonly error?: string
}

export type Replica = ReturnType<Service['add']>

/** The replicas of a service on one store. */
export class Service {
  readonly running: Replica[] = []
  readonly #said: Said[] = []
  readonly #options: object

  constructor(options: { readonly url: string; readonly outageMs?: number }) {
    this.#options = options
  }

  add(options = {}) {
    const args = ['--conditions=@holdfast/source', join(import.meta.dirname, 'replica.ts')]
    const child = spawn(
      process.execPath,
      [...args, JSON.stringify({ ...this.#options, ...options })],
      { stdio: ['pipe', 'pipe', 'inherit'] },
    )
    const exited = once(child, 'exit')
    const said: Said[] = []
    createInterface(child.stdout).on('line', (line) => {
      for (const list of [said, this.#said]) list.push(JSON.parse(line))
    })
    const replica = {
      all: (kind: Said['kind']) => said.filter((one) => one.kind === kind),
      /** Lets a replica with `isHeldBack` start its node. */
      release: () => child.stdin.write('\n'),
      signal: (signal: NodeJS.Signals) => child.kill(signal),
      stop: async (signal: NodeJS.Signals) => {
        this.running.splice(
          0,
          Number.POSITIVE_INFINITY,
          ...this.running.filter((one) => one !== replica),
        )
        child.kill(signal)
        await exited
      },
    }
    onTestFinished(() => replica.stop('SIGKILL'))
    this.running.push(replica)
    return replica
  }

  /** Waits until each replica has had two more turns. */
  async goesOn(): Promise<void> {
    const waits = this.running.map((replica) => {
      const before = replica.all('turn').length
      return expect.poll(() => replica.all('turn').length).toBeGreaterThan(before + 1)
    })
    await Promise.all(waits)
  }

  all(kind: Said['kind']): readonly Said[] {
    return this.#said.filter((one) => one.kind === kind)
  }

  facts(kind: string) {
    return this.all('fact').flatMap(({ fact }) => (fact.kind === kind ? [fact] : []))
  }

  expectNoHarm(): void {
    expect([...this.all('lost'), ...this.all('failed')]).toEqual([])
  }

  /** Of the replicas with `leads`, none believes in its lock once another one has it. */
  expectOneLeader(): void {
    const beliefs = this.all('leads').toSorted((a, b) => a.at - b.at)
    const wrong = beliefs
      .slice(1)
      .filter(
        ({ pid, token }, at) =>
          pid !== beliefs[at].pid && BigInt(token) <= BigInt(beliefs[at].token),
      )
    expect(beliefs).not.toEqual([])
    expect(wrong.length, 'moments with two leaders, or a falling token').toBe(0)
  }

  /** No two turns overlap, and each has a higher token than the one before. */
  expectOneHolder(): void {
    const turns = this.all('turn').toSorted((a, b) => a.from - b.from)
    const wrong = turns
      .slice(1)
      .filter(
        (turn, at) => turn.from < turns[at].at || BigInt(turn.token) <= BigInt(turns[at].token),
      )
    expect(turns.length).toBeGreaterThan(3)
    expect(wrong).toEqual([])
  }
}
