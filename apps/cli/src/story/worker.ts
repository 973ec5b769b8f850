import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, ConnectError, connect, type Lock, type Lockspace } from '@holdfast/client'
import { appendCarelessly, readTwice, SharedFileFault } from './shared-file.ts'
import type { WorkerNews, WorkerOrder } from './worker-messages.ts'

export const STORY_CLUSTER = 'story'
export const STORY_SPACE = 'story'
export const STORY_LOCK = 'shared-file'

export interface WorkerOptions {
  readonly name: string
  readonly role: 'writer' | 'reader'
  readonly file: string
  /** The addresses, in the order in which they are tried. */
  readonly addresses: readonly string[]
  readonly token: string
}

interface Orders {
  holdNext: boolean
  calm: boolean
  stopping: boolean
}

/**
 * Works on the shared file in a process of its own, through the client package. Ends when the story says so, or
 * when its parent has ended.
 */
export async function runWorker(options: WorkerOptions): Promise<void> {
  const orders: Orders = { holdNext: false, calm: false, stopping: false }
  process.on('message', (order: WorkerOrder) => {
    if (order.kind === 'hold') orders.holdNext = true
    if (order.kind === 'calm') orders.calm = true
    if (order.kind === 'stop') orders.stopping = true
  })
  // A worker must not outlive its parent.
  process.on('disconnect', () => process.exit(0))
  const cluster = await connectPatiently(options)
  const space = cluster.lockspace(STORY_SPACE)
  if (options.role === 'writer') await write(space, options, orders)
  else await read(space, options, orders)
  await cluster.close()
  process.disconnect()
}

async function write(
  space: Lockspace,
  { name, file }: WorkerOptions,
  orders: Orders,
): Promise<void> {
  for (let n = 1; !orders.stopping; ) {
    const wrote = await attempt(async () => {
      await using lock = await space.acquire(STORY_LOCK, { mode: 'EX' })
      if (orders.holdNext) await hold(lock)
      const line = { token: lock.token ?? 0n, worker: name, n }
      await appendCarelessly(file, line, () => lock.assertHeld())
      // The worker still holds the lock here, so events are sent in the order of the lines.
      tell({ kind: 'wrote', line })
    })
    if (wrote) n += 1
    await delay(orders.calm ? 1_000 : 10)
  }
}

async function read(space: Lockspace, { file }: WorkerOptions, orders: Orders): Promise<void> {
  while (!orders.stopping) {
    const done = await attempt(() =>
      space.request(STORY_LOCK, { mode: 'PR' }, () => readTwice(file)),
    )
    if (done) tell({ kind: 'read' })
    await delay(orders.calm ? 1_000 : 150)
  }
}

async function hold(lock: Lock): Promise<void> {
  tell({ kind: 'holding', token: String(lock.token) })
  await new Promise((resolve) => lock.signal.addEventListener('abort', resolve))
}

/** False when a lock or a node was lost meanwhile, which is the subject of this story. */
async function attempt(work: () => Promise<void>): Promise<boolean> {
  try {
    await work()
    return true
  } catch (error) {
    if (error instanceof SharedFileFault) tell({ kind: 'fault', sentence: error.message })
    await delay(50)
    return false
  }
}

async function connectPatiently(options: WorkerOptions): Promise<Cluster> {
  for (;;) {
    try {
      return await connect(options.addresses, {
        cluster: STORY_CLUSTER,
        token: options.token,
      })
    } catch (error) {
      if (!ConnectError.is(error)) throw error
      await delay(100)
    }
  }
}

function tell(news: WorkerNews): void {
  // The parent may have ended already. Then `disconnect` ends this process.
  if (process.connected) process.send?.(news, undefined, {}, () => undefined)
}
