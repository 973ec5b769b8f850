/** Starts the keepalive thread of this process. */

import { existsSync } from 'node:fs'
import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads'
import { caSender } from '@holdfast/driver/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import { performance } from '@holdfast/transport/timers'
import { warnOfFallback } from '../../base/fallback-warning.ts'
import { threadCode } from './thread-code.ts'
import { threadFlags } from './thread-flags.ts'
import { startThread } from './thread-room.ts'

const CODE_MIB = 16
const RETRY_MS: Millis = 1_000

/** All sessions of the process share one thread. */
let thread: MessagePort | undefined
let sendCas: (() => void) | undefined
let retryAt: Instant = -Infinity

/** Lets the thread trust the CAs that the program trusts now. */
export function shareCas(): void {
  sendCas?.()
}

/**
 * The port for requests, or `undefined` while no thread can start. A thread that has failed is started again, with a new
 * port. Bun and Deno may lose a message posted to the `Worker` itself while it loads.
 */
export function threadPort(): MessagePort | undefined {
  if (thread !== undefined || performance.now() < retryAt) return thread
  const { port1: requests, port2: theirs } = new MessageChannel()
  const onEnd = (): void => {
    // An open port is never collected.
    requests.close()
    thread = undefined
    retryAt = performance.now() + RETRY_MS
  }
  try {
    startWorker(threadScript(import.meta.url), theirs).once('exit', onEnd)
    thread = requests
    sendCas = caSender((cas) => requests.postMessage({ cas }))
  } catch (error) {
    onEnd()
    warnOfFallback('thread', error)
  }
  return thread
}

function startWorker(start: string, theirs: MessagePort): Worker {
  const started = startThread(start, {
    workerData: theirs,
    transferList: [theirs],
    name: 'holdfast keepalive',
    resourceLimits: { codeRangeSizeMb: CODE_MIB },
    ...threadFlags(process),
  })
  started.on('error', (error) => warnOfFallback('thread', error))
  started.unref()
  return started
}

/** The published package has the script as a text. In a CommonJS bundle `url` is absent. */
function threadScript(url = ''): string {
  const code = threadCode()
  if (code !== undefined) return code
  // The tests run the sources.
  const file = url.replace(/start-thread(\.[jt]s)(\?.*)?$/, 'connection-thread$1')
  // A thread inherits the flags of `node`, and with `--input-type` it cannot start from a file.
  if (file !== url && file.startsWith('file:') && existsSync(new URL(file)))
    return `import(${JSON.stringify(file)})`
  throw new Error('its file is missing: tell your bundler that @holdfast/client is external')
}
