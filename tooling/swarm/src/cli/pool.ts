import { type ChildProcess, fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { WorldSpec } from '../run/world-spec.ts'
import type { FromWorker, Played } from './worker-messages.ts'

export interface PoolOptions {
  readonly jobs: number
  readonly plant: string | undefined
  /** Returns `false` to stop: no further worlds are started. */
  readonly onResult: (result: Played) => boolean
}

const workerPath = fileURLToPath(new URL('./worker.ts', import.meta.url))
/** Without the cache, each worker strips the types of the sources again. */
const cache = fileURLToPath(new URL('../../../../node_modules/.cache/compiled', import.meta.url))

/** Runs worlds in worker processes, one at a time in each. Rejects when a worker dies. */
export async function playWorlds(
  worlds: readonly WorldSpec[],
  options: PoolOptions,
): Promise<void> {
  const rest = worlds.values()
  let stopped = false
  const playIn = (worker: ChildProcess): Promise<void> =>
    new Promise((resolve, reject) => {
      const give = (): void => {
        const next = stopped ? undefined : rest.next().value
        if (next === undefined) worker.disconnect()
        else worker.send(next)
      }
      worker.on('message', (message: FromWorker) => {
        if (message.kind === 'played' && !options.onResult(message)) stopped = true
        give()
      })
      worker.on('error', reject)
      worker.on('exit', (code) => {
        if (code === 0) resolve()
        else reject(new Error(`a worker of the swarm ended with code ${code}`))
      })
    })
  const workers = Array.from({ length: Math.min(options.jobs, worlds.length) }, () =>
    fork(workerPath, options.plant === undefined ? [] : [options.plant], {
      execArgv: [
        '--conditions=@holdfast/source',
        '--disable-warning=HoldfastFallbackWarning',
        '--disable-warning=HoldfastBlockWarning',
        '--disable-warning=HoldfastCloseWarning',
        '--disable-warning=HoldfastConnectWarning',
        '--disable-warning=HoldfastOneNodeWarning',
        '--disable-warning=HoldfastHoldLimitWarning',
      ],
      env: { NODE_COMPILE_CACHE: cache, ...process.env },
    }),
  )
  try {
    await Promise.all(workers.map(playIn))
  } finally {
    for (const worker of workers) worker.kill()
  }
}
