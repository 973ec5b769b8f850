/** The program's handle for a node in a worker thread. */

import { MessageChannel, type Worker } from 'node:worker_threads'
import { type Cluster, createCluster } from '@holdfast/client'
import { caSender } from '@holdfast/driver/internal'
import type { NodeName } from '@holdfast/primitives'
import { option, plainOptions } from '@holdfast/primitives/internal'
import type { NodeStatus, SessionPort } from '@holdfast/session/internal'
import { portableOf } from '@holdfast/store/internal'
import { delay, setImmediate } from '@holdfast/transport/timers'
import { atExit } from '../host/process-exit.ts'
import { untilAbort } from '../host/until-abort.ts'
import { messageOf, NodeError } from '../options/errors.ts'
import type { NodeEvent } from '../options/events.ts'
import { connectOptions, leaveOptions, OF_TLS } from '../options/option-names.ts'
import type { NodeOptions, NodeTls, StoreNodeOptions } from '../options/options.ts'
import { withTransport } from '../options/transport-option.ts'
import type { LocalConnectOptions, LocalNode, StartEnd } from '../run/node.ts'
import { fromCloneable } from './cloneable.ts'
import { EXIT_MS } from './exit-thread.ts'
import { ProgramPorts } from './program-ports.ts'
import { serveStore } from './program-store.ts'
import type { ToThread } from './protocol.ts'
import { Rpc } from './rpc.ts'
import { startWorker } from './start-worker.ts'

type Options = NodeOptions | StoreNodeOptions

const RETRIES_MAX = 20
const RETRY_MS = 500

/**
 * Starts a node in a worker thread. Resolves with the reason if no thread can serve; no node has run then.
 * Rejects as `createNode` does.
 */
export async function startThreadedNode(typed: Options): Promise<LocalNode | string> {
  const given = withTransport(typed)
  const { store, fence, onEvent, ...options } = given
  if (typeof given.transport === 'function') return 'its transport is a function, and no module'
  const { check, read, swap, close } = Object(store)
  const callbacks = [fence, onEvent].filter((one) => one !== undefined)
  const ofStore = store === undefined ? [] : [check, read, swap, close]
  if (![...ofStore, ...callbacks].every(option.callback) || !isCloneable(options))
    return 'its options cannot be sent to a thread'
  const loaded = await loadWithRetries().catch(messageOf)
  if (typeof loaded === 'string') return `no thread can start (${loaded})`
  const node = new ThreadedNode(loaded.worker, loaded.thread, given)
  await node.start()
  return node
}

function isCloneable(value: unknown): boolean {
  try {
    structuredClone(value)
    return true
  } catch {
    return false
  }
}

/** A running node cannot change its thread, so the start waits a while for a free descriptor or thread. */
async function loadWithRetries(): ReturnType<typeof loadThread> {
  for (let retries = 0; ; retries += 1) {
    try {
      return await loadThread()
    } catch (error) {
      if (Object(error).code !== 'ERR_WORKER_INIT_FAILED' || retries === RETRIES_MAX) throw error
    }
    await delay(RETRY_MS)
  }
}

function loadThread(): Promise<{ readonly worker: Worker; readonly thread: ToThread }> {
  return new Promise((resolve, reject) => {
    const { port1, port2 } = new MessageChannel()
    const worker = startWorker(port2)
    const thread: ToThread = new Rpc(port1)
    worker.on('error', reject).once('exit', (code) => reject(new Error(`exit code ${code}`)))
    thread.serve({
      loaded: () => resolve({ worker, thread }),
      warning: (warning) => {
        const { message, name: type, code } = fromCloneable(warning) as NodeJS.ErrnoException
        process.emitWarning(message, { type, code })
      },
    })
  })
}

class ThreadedNode implements LocalNode {
  name: NodeName = ''
  address = ''
  httpAddress: string | undefined
  readonly #worker: Worker
  readonly #thread: ToThread
  readonly #options: Options
  readonly #ports: ProgramPorts
  readonly #over = Promise.withResolvers<StartEnd>()
  readonly #shareCas = caSender((cas) => this.#thread.notify('trustCas', cas))
  #state: 'starting' | 'running' | 'ended' = 'starting'
  #closing: Promise<void> | undefined

  constructor(worker: Worker, thread: ToThread, options: Options) {
    this.#worker = worker
    this.#thread = thread
    this.#options = options
    this.#ports = new ProgramPorts(thread)
    worker.on('error', (error) => this.#onCrash(error))
    worker.once('exit', (code) => this.#onCrash(new Error(`exit code ${code}`)))
    thread.serve({
      event: (event) => this.#onEvent(event),
      stopped: (end) => this.#onStopped(end),
      // Any other result means `node`, and might not be cloneable.
      fence: async (...target) =>
        (await options.fence?.(...target)) === 'node-and-clients' ? 'node-and-clients' : 'node',
    })
  }

  get stopped(): Promise<StartEnd> {
    return this.#over.promise
  }

  async start(): Promise<void> {
    const { store, fence, onEvent: _, ...options } = this.#options
    try {
      this.#shareCas()
      const started = await this.#thread.call('start', {
        options,
        store: store && serveStore(this.#thread, store),
        hasFence: fence !== undefined,
        env: { ...process.env },
      })
      Object.assign(this, started)
      this.#state = 'running'
      void this.stopped.then(atExit(() => this.#exit()))
    } catch (error) {
      await this.#terminate()
      throw error
    }
  }

  async connect(given: LocalConnectOptions = {}): Promise<Cluster> {
    const { mayBlockMs: _, ...options } = connectOptions(given)
    const { clientLimits: limits } = this.#options
    const openPort = (signal?: AbortSignal) => untilAbort(this.openPort(given), signal)
    return await createCluster({ ...options, openPort, ...(limits && { limits }) })
  }

  async openPort(given: LocalConnectOptions = {}): Promise<SessionPort> {
    const { mayBlockMs = Infinity } = given
    if (!option.millis(mayBlockMs))
      throw new NodeError('mayBlockMs: the value must be a number of ms', { code: 'bad-options' })
    return await this.#ports.open(mayBlockMs)
  }

  status(): Promise<NodeStatus> {
    return this.#thread.call('status')
  }

  async leave(options?: object): Promise<void> {
    const { permanent, withinMs } = leaveOptions(options)
    await this.#thread.call('leave', permanent, withinMs)
  }

  async renewTls(given: NodeTls): Promise<void> {
    const tls = plainOptions(given, OF_TLS)
    if (!isCloneable(tls))
      throw new NodeError('renewTls: give texts or bytes in PEM', { code: 'bad-options' })
    await this.#thread.call('renewTls', tls)
  }

  async reloadAccess(): Promise<void> {
    if (this.#closing === undefined) await this.#thread.call('reloadAccess')
  }

  unref(): void {
    this.#worker.unref()
    this.#thread.unref()
  }

  close(): Promise<void> {
    const terminate = (): Promise<void> => this.#terminate()
    this.#closing ??= this.#thread.call('close').then(terminate, terminate)
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Blocks while the node tells its peers and its store that nobody needs to wait for it. */
  #exit(): void {
    if (this.#state === 'ended') return
    this.#ports.abandonAll()
    const spec = this.#portable?.exitSpec()
    this.#thread.callBlocking(EXIT_MS, 'exit', EXIT_MS, isCloneable(spec) ? spec : undefined)
  }

  get #portable(): ReturnType<typeof portableOf> {
    return this.#options.store && portableOf(this.#options.store)
  }

  #onEvent(event: NodeEvent): void {
    // A failed connection is an event, so its retry has the CAs that the program has set since.
    this.#shareCas()
    if (event.kind === 'started') this.address = event.address
    if (event.kind === 'store-found') this.#portable?.notePlace(event.store)
    this.#options.onEvent?.(event)
  }

  /** A stopped node does not keep its process alive, unless it still serves health checks. */
  #onStopped(end: StartEnd): void {
    this.#over.resolve(end)
    if (this.#options.http === undefined) void this.close()
  }

  async #terminate(error?: NodeError): Promise<void> {
    this.#state = 'ended'
    this.#thread.close(error ?? new NodeError(`${this.name} has stopped`, { code: 'stopped' }))
    this.#ports.closeAll(error?.message ?? 'the node has stopped')
    await this.#worker.terminate()
  }

  /**
   * The locks are lost first. Then the error is an uncaught exception, as it would be without a thread: a
   * replica that lived on without its node would look healthy, and never get a lock again.
   */
  #onCrash(cause: unknown): void {
    if (this.#state === 'ended') return
    const wasRunning = this.#state === 'running'
    const reason = `the thread of the Holdfast node has crashed (${messageOf(cause)}): restart the process`
    const error = new NodeError(reason, { code: 'stopped', cause })
    this.#closing = this.#terminate(error)
    if (!wasRunning) return
    setImmediate(() => {
      throw error
    })
    this.#over.resolve({ why: 'halted', reason })
    this.#onEvent({ kind: 'stopped', why: 'halted', reason })
  }
}
