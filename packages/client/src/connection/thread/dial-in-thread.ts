/** Opens connections in a worker thread, which keeps running while the program blocks its event loop. */

import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { defined } from '@holdfast/primitives/internal'
import type { SideConnection } from '@holdfast/session/internal'
import { ConnectError } from '../../base/errors.ts'
import { warnOfFallback } from '../../base/fallback-warning.ts'
import { eitherSignal } from '../../base/waiting.ts'
import { type Dial, type Dialing, dialOnce, OUTLIVE_MS, OUTLIVE_MS_MIN } from '../dial.ts'
import type { TokenSource } from '../fresh-token.ts'
import type { PortWithSide } from '../side-connection.ts'
import { THREAD_CODE } from './thread-code.ts'
import { threadFlags } from './thread-flags.ts'
import type { DialRequest, DialResult, SideRequest, ThreadLimits } from './thread-messages.ts'
import { ThreadedPort } from './threaded-port.ts'

/** All connections of the process share one thread. It is kept running, so that reconnecting is fast. */
let thread: MessagePort | undefined

/**
 * Returns the port for dial requests. Bun and Deno may lose a message posted to the `Worker` itself while it
 * loads.
 */
function startThread(start: string = threadScript(import.meta.url)): MessagePort {
  const { port1: requests, port2: theirs } = new MessageChannel()
  try {
    startWorker(start, theirs)
  } catch (error) {
    // An open port is never collected, and each long loop tries again.
    requests.close()
    throw error
  }
  return requests
}

function startWorker(start: string, theirs: MessagePort): void {
  const started = new Worker(start, {
    eval: true,
    workerData: theirs,
    transferList: [theirs],
    name: 'holdfast connections',
    ...threadFlags(process),
  })
  started.on('error', (error) => process.emitWarning(error, 'HoldfastThreadWarning'))
  started.once('exit', () => {
    thread = undefined
  })
  // Open connections keep the process alive, as sockets do; the thread alone does not.
  started.unref()
}

/** A bundler leaves the thread's file behind, and in a CommonJS bundle `url` is absent. */
function threadScript(url = ''): string {
  // The tests run the sources.
  const file = url.replace(/dial-in-thread(\.[jt]s)(\?.*)?$/, 'connection-thread$1')
  // A thread inherits the flags of `node`, and with `--input-type` it cannot start from a file.
  if (file !== url && file.startsWith('file:') && existsSync(new URL(file))) {
    return `import(${JSON.stringify(file)})`
  }
  if (THREAD_CODE !== undefined) return THREAD_CODE
  throw new Error(
    'with `mayBlockMs`, the client starts a thread from a file of its package, and that file is not here: tell your bundler that @holdfast/client is external',
  )
}

/** Dials as `dialOnce` does. */
export function createThreadDial(limits: ThreadLimits, token?: TokenSource): Dial {
  return async (addresses, dialing, signal) => {
    const calls = new MessageChannel()
    const leaseUpdates = new MessageChannel()
    const done = new Int32Array(new SharedArrayBuffer(4))
    const theirs = { port: calls.port2, leaseUpdates: leaseUpdates.port2, done }
    const params = {
      dialing: cloneable(dialing),
      limits,
      asksForToken: typeof token === 'function',
    }
    const request: DialRequest = { addresses, ...params, ...theirs }
    thread ??= startThread()
    thread.postMessage(request, [calls.port2, leaseUpdates.port2])
    const { port1: port } = calls
    try {
      const first = await dialResult(port, signal)
      if (first.kind === 'not-dialed') throw new ConnectError(first.attempts)
      if (first.kind === 'failed') throw first.error
      const ends = { port, leaseUpdates: leaseUpdates.port1, done }
      dialing.onReport?.(first.report)
      return { port: new ThreadedPort(ends, token, dialing.onReport), at: first.at }
    } catch (error) {
      port.close()
      leaseUpdates.port1.close()
      throw error
    }
  }
}

/** Dials in the program's own thread. The other thread starts only for the first side connection. */
export const dialWithSide: Dial = async (addresses, dialing, signal) => {
  const { port, at } = await dialOnce(addresses, dialing, signal)
  const withSide: PortWithSide = {
    ...port,
    openSide: (target, token = dialing.token) =>
      openSide({ address: addresses[at] ?? '', dialing: cloneable({ ...dialing, token }), target }),
  }
  return { port: withSide, at }
}

function openSide(params: Omit<SideRequest, 'port'>): SideConnection | undefined {
  const { port1: own, port2: port } = new MessageChannel()
  try {
    // The lease runs out meanwhile, and one script loads much faster than the modules.
    thread ??= startThread(THREAD_CODE)
    thread.postMessage({ ...params, port } satisfies SideRequest, [port])
  } catch (error) {
    // The program has not asked for a thread, and may forbid them. Its own pings remain (C8).
    warnOfFallback('thread', error)
    own.close()
    return undefined
  }
  return {
    ping: (now) => own.postMessage(now),
    read: () => receiveMessageOnPort(own)?.message,
    close: () => own.close(),
  }
}

async function dialResult(port: MessagePort, signal: AbortSignal | undefined): Promise<DialResult> {
  const ended = new AbortController()
  port.once('close', () => ended.abort(new Error('the thread of the connection has ended')))
  const over = eitherSignal(signal, ended.signal)
  over.throwIfAborted()
  const [first] = await once(port, 'message', { signal: over }).catch(() => {
    throw over.reason
  })
  return first
}

/** The options that the thread needs. Signals and callbacks cannot be sent to it. */
function cloneable(dialing: Dialing): Dialing {
  const { cluster, token, mayChange, tokens, tls, outliveMs: askedMs = 0 } = dialing
  // The thread could die and close the connection while the program still relies on its locks.
  const outliveMs = askedMs < OUTLIVE_MS_MIN ? OUTLIVE_MS : askedMs
  return defined<Dialing>({ cluster, token, mayChange, tokens, tls, outliveMs })
}
