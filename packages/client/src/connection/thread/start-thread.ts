/** Starts the keepalive thread of this process. */

import { existsSync } from 'node:fs'
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads'
import { caSender } from '@holdfast/driver/internal'
import { warnOfFallback } from '../../base/fallback-warning.ts'
import { threadCode } from './thread-code.ts'
import { threadFlags } from './thread-flags.ts'

/** All sessions of the process share one thread. */
let thread: MessagePort | undefined
let sendCas: (() => void) | undefined

/** Lets the thread trust the CAs that the program trusts now. */
export function shareCas(): void {
  sendCas?.()
}

/**
 * The port for requests, or `undefined` if no thread can start. Bun and Deno may lose a message posted to the `Worker`
 * itself while it loads.
 */
export function threadPort(): MessagePort | undefined {
  if (thread !== undefined) return thread
  const { port1: requests, port2: theirs } = new MessageChannel()
  try {
    startWorker(threadScript(import.meta.url), theirs)
    thread = requests
    sendCas = caSender((cas) => requests.postMessage({ cas }))
  } catch (error) {
    // An open port is never collected, and each session tries again.
    requests.close()
    warnOfFallback('thread', error)
  }
  return thread
}

function startWorker(start: string, theirs: MessagePort): void {
  const started = new Worker(start, {
    eval: true,
    workerData: theirs,
    transferList: [theirs],
    name: 'holdfast keepalive',
    ...threadFlags(process),
  })
  started.on('error', (error) => warnOfFallback('thread', error))
  started.once('exit', () => {
    thread = undefined
  })
  started.unref()
}

/** A bundler leaves the thread's file behind, and in a CommonJS bundle `url` is absent. */
function threadScript(url = ''): string {
  // The tests run the sources.
  const file = url.replace(/start-thread(\.[jt]s)(\?.*)?$/, 'connection-thread$1')
  // A thread inherits the flags of `node`, and with `--input-type` it cannot start from a file.
  if (file !== url && file.startsWith('file:') && existsSync(new URL(file))) {
    return `import(${JSON.stringify(file)})`
  }
  const code = threadCode()
  if (code !== undefined) return code
  throw new Error('its file is missing: tell your bundler that @holdfast/client is external')
}
