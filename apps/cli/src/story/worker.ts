import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, ConnectError, connect, type Lock, type Lockspace } from '@holdfast/client'
import { appendCarelessly, readTwice, SharedFileFault } from './shared-file.ts'
import type { WorkerCommand, WorkerEvent } from './worker-messages.ts'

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

interface WorkerFlags {
  holdNext: boolean
  calm: boolean
  stopping: boolean
}

/**
 * Works on the shared file in a process of its own, through the client package. Ends when the story says so, or
 * when its parent has ended.
 */
export async function runWorker(options: WorkerOptions): Promise<void> {
  const flags: WorkerFlags = { holdNext: false, calm: false, stopping: false }
  process.on('message', (order: WorkerCommand) => {
    if (order.kind === 'hold') flags.holdNext = true
    if (order.kind === 'calm') flags.calm = true
    if (order.kind === 'stop') flags.stopping = true
  })
  // A worker must not outlive its parent.
  process.on('disconnect', () => process.exit(0))
  const cluster = await connectWithRetry(options)
  const space = cluster.lockspace(STORY_SPACE)
  if (options.role === 'writer') await write(space, options, flags)
  else await read(space, options, flags)
  await cluster.close()
  process.disconnect?.()
}

async function write(
  space: Lockspace,
  { name, file }: WorkerOptions,
  flags: WorkerFlags,
): Promise<void> {
  for (let n = 1; !flags.stopping;) {
    const wrote = await attempt(async () => {
      await using lock = await space.acquire(STORY_LOCK, { mode: 'EX' })
      if (flags.holdNext) await hold(lock)
      const line = { token: lock.token ?? 0n, worker: name, n }
      await appendCarelessly(file, line, () => lock.assertHeld())
      // The worker still holds the lock here, so events are sent in the order of the lines.
      sendToParent({ kind: 'wrote', line })
    })
    if (wrote) n += 1
    await delay(flags.calm ? 1_000 : 10)
  }
}

async function read(space: Lockspace, { file }: WorkerOptions, flags: WorkerFlags): Promise<void> {
  while (!flags.stopping) {
    const done = await attempt(() =>
      space.request(STORY_LOCK, { mode: 'PR' }, () => readTwice(file)),
    )
    if (done) sendToParent({ kind: 'read' })
    await delay(flags.calm ? 1_000 : 150)
  }
}

async function hold(lock: Lock): Promise<void> {
  sendToParent({ kind: 'holding', token: String(lock.token) })
  await new Promise((resolve) => lock.signal.addEventListener('abort', resolve))
}

/** False when a lock or a node was lost meanwhile, which is the subject of this story. */
async function attempt(work: () => Promise<void>): Promise<boolean> {
  try {
    await work()
    return true
  } catch (error) {
    if (error instanceof SharedFileFault) sendToParent({ kind: 'fault', sentence: error.message })
    await delay(50)
    return false
  }
}

async function connectWithRetry(options: WorkerOptions): Promise<Cluster> {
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

function sendToParent(event: WorkerEvent): void {
  // The parent may have ended already. Then `disconnect` ends this process.
  if (process.connected) process.send?.(event, undefined, {}, () => undefined)
}
