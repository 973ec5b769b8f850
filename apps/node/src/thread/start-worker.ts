import { isMainThread, type MessagePort, type Worker } from 'node:worker_threads'
import { startThread, threadFlags } from '@holdfast/client/internal'
import { threadCode } from './thread-code.ts'

export interface WorkerData {
  readonly port: MessagePort
  /** Tells the SQLite adapter that its file descriptors outlive this thread. */
  readonly holdfastKeepsDescriptors: boolean
}

/**
 * By default V8 lets the young generation of a busy thread grow to as much as 192 MiB. With 6 MiB, the process
 * spends twice as long on scavenges.
 */
const YOUNG_MIB = 24
const CODE_MIB = 32

/** Starts the node's thread. Throws where that is impossible, as under `--permission` without `--allow-worker`. */
export function startWorker(port: MessagePort): Worker {
  // Their threads share no monotonic clock, on which lease updates depend.
  if ('bun' in process.versions || 'deno' in process.versions)
    throw new Error('the runtime is not Node.js')
  // With `--input-type`, which a thread inherits, it cannot start from a file.
  return startThread(threadCode(), {
    name: 'holdfast node',
    // A thread within a thread inherits the tracking of descriptors.
    workerData: { port, holdfastKeepsDescriptors: isMainThread } satisfies WorkerData,
    trackUnmanagedFds: false,
    transferList: [port],
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MIB, codeRangeSizeMb: CODE_MIB },
    ...threadFlags(process),
  })
}
