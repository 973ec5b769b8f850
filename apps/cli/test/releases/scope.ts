/** The processes and folders of one case. Vitest's global `onTestFinished` cannot tell concurrent tests apart. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { serverFolder } from '@holdfast/servers'
import { type Running, SOURCE, watch } from '../support/running.ts'
import { REPOSITORY } from './checkout.ts'

const token = 'a-token-for-the-clients'
const CLOCK = `--import=${import.meta.resolve('./clock.ts')}`

/** Many processes that load their sources or work at once would starve the running nodes beyond their leases. */
const lanes: Promise<unknown>[] = Array.from({ length: availableParallelism() }, async () => 0)
export function inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
  const result = lanes.shift().then(work)
  lanes.push(result.catch(() => undefined))
  return result
}

export class Scope extends AsyncDisposableStack {
  /** The code that runs. */
  readonly checkout: string
  /** The wall-clock time at which each process starts. */
  readonly at: number | undefined

  constructor({ checkout = REPOSITORY, at = undefined } = {}) {
    super()
    this.checkout = checkout
    this.at = at
  }

  newFolder(): string {
    return this.adopt(serverFolder(), (path) => rm(path, { recursive: true, force: true }))
  }

  /** With its own `TMPDIR`, a process finds no trace of the others, as on another machine. */
  start(file: string, args: readonly string[], variables = {}): Running {
    const own = { HOLDFAST_CLIENT_TOKEN: token, FIXTURE_TIME: this.at, TMPDIR: this.newFolder() }
    const env = { ...process.env, ...own, ...variables }
    const running = watch(spawn(process.execPath, [SOURCE, CLOCK, file, ...args], { env }))
    return this.adopt(running, ({ child, ended }) => child.kill('SIGKILL') && ended)
  }

  holdfast(...args: string[]): Running {
    return this.start(join(this.checkout, 'apps/cli/src/main.ts'), args)
  }

  /** Resolves when all have recovered. `nodes`: the port and the flags of each. */
  startNodes(nodes, ...more: string[]): Promise<(Running & { address: string })[]> {
    const startOne = async ({ port, flags }) => {
      const node = await inTurn(async () => {
        const node = this.holdfast('node', `--port=${port}`, '--http-port=0', ...flags, ...more)
        await Promise.race([once(node.child.stdout, 'data'), node.ended])
        return node
      })
      await node.said('has recovered')
      return { ...node, address: `ws://127.0.0.1:${port}` }
    }
    return Promise.all(nodes.map(startOne))
  }
}
