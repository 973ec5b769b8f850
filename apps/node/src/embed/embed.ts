/** Embeds Holdfast in a service: an in-process node and a session on it, with a shared lifetime. */

import type { CloseOptions, Cluster } from '@holdfast/client'
import { ownShutdown, watchSignals } from '@holdfast/client/internal'
import { plainOptions } from '@holdfast/primitives/internal'
import type { Store } from '@holdfast/store'
import { clearTimeout, setTimeout } from '@holdfast/transport/timers'
import { createLog } from '../daemon/log.ts'
import { untilAbort } from '../host/until-abort.ts'
import { assertNoBlockLimit, NodeError } from '../options/errors.ts'
import type { NodeEvent } from '../options/events.ts'
import { connectOptions, OF_EMBED } from '../options/option-names.ts'
import type { NodeOptions, StoreNodeOptions } from '../options/options.ts'
import type { LocalConnectOptions, LocalNode, Node } from '../run/node.ts'
import { deferredNode } from './deferred-node.ts'
import { reuseOrStart } from './reuse.ts'
import { startNode } from './start-node.ts'

/** A signal that asks a process to stop. */
export type StopSignal = 'SIGTERM' | 'SIGINT' | 'SIGHUP' | 'SIGQUIT' | 'SIGUSR2' | 'SIGBREAK'

/** The options of `createNode`, plus session and shutdown options. */
export type EmbedOptions = (StoreNodeOptions | NodeOptions) & {
  /** The options of the session, such as the `name` of this program in lists of locks. */
  readonly connect?: LocalConnectOptions
  /** Ends deadlocks of nested calls with `LockDeadlockError`, as that option of `connect` does. Default false. */
  readonly detectDeadlocks?: boolean
  /**
   * The signals that close the cluster, such as `['SIGTERM', 'SIGINT']`. When `close` has returned, the signal
   * ends the process, unless the program has a handler of its own for it. Default: none.
   */
  readonly closeOn?: readonly StopSignal[]
  /** The `drainMs` of `close`, for a signal of `closeOn`. Default: no limit. */
  readonly drainMs?: number
  /**
   * Timeout for the graceful shutdown in `close`, in ms. After it the node stops abruptly, as in a crash.
   * Default 10,000.
   */
  readonly leaveMs?: number
  /**
   * A key for hot reload. Until the cluster is closed, calls with the same key return it, and ignore their other
   * options. Default: none, and each call starts a node.
   */
  readonly reuse?: string
  /**
   * The node runs in a worker thread, so a blocked event loop does not stall it. With false it runs on the program's
   * event loop, and a block counts as a pause. Default true.
   */
  readonly thread?: boolean
  /**
   * With true the node starts at the first call, so a build that only imports the module starts none. That call
   * rejects if the node cannot start. Until then `embedded` has an empty name and address. Default false.
   */
  readonly lazy?: boolean
}

/** The options of a lazy `embed` that creates even its store at the first call, since a build may lack the URL. */
export type LazyEmbedOptions = Omit<EmbedOptions & StoreNodeOptions, 'store'> & {
  readonly lazy: true
  readonly store: () => Store | Promise<Store>
}

/** A cluster whose node runs in this process. */
export interface EmbeddedCluster extends Cluster {
  /** The node of this process. */
  readonly embedded: Node
  /** The same with a time limit for running work. */
  close(options: CloseOptions | undefined): Promise<void>
  /** Closes as any cluster does, and then shuts the node down gracefully. Never rejects. Idempotent. */
  close(): Promise<void>
}

const LEAVE_MS = 10_000
/** A longer timer would fire at once. */
const TIMER_MS_MAX = 2 ** 31 - 1

/**
 * Starts a node in this process and connects to it. Resolves without waiting for membership: calls, like
 * `ready`, wait until the node has joined. Without `onEvent`, problems are logged to standard error. Rejects
 * with `NodeError`, as `createNode` does, and without `store` or `peers`.
 */
export async function embed(options: EmbedOptions | LazyEmbedOptions): Promise<EmbeddedCluster> {
  const { reuse, ...rest } = plainOptions(options, OF_EMBED) ?? {}
  if (reuse === undefined) return await start(rest, () => undefined)
  if (typeof reuse !== 'string' || reuse === '')
    throw new NodeError("reuse: the value must be a key, such as 'shop'", { code: 'bad-options' })
  return await reuseOrStart(reuse, (forget) => start(rest, forget))
}

async function start(
  options: EmbedOptions | LazyEmbedOptions,
  onEnd: () => void,
): Promise<EmbeddedCluster> {
  const { connect, closeOn = [], leaveMs = LEAVE_MS, thread = true, ...rest } = options
  const { detectDeadlocks = false, drainMs, ...ofNode } = rest
  checkOwnOptions(closeOn, leaveMs, thread, detectDeadlocks)
  if (drainMs !== undefined && !(Number.isFinite(drainMs) && drainMs >= 0))
    throw new NodeError('drainMs: the value must be a number of ms', { code: 'bad-options' })
  const { mayBlockMs } = connectOptions(connect ?? {})
  if (!thread) assertNoBlockLimit(mayBlockMs)
  const node = await nodeFor(ofNode, thread)
  const cluster = await node
    .connect({ detectDeadlocks, ...connect })
    .catch(async (error: unknown) => {
      await node.close()
      throw error
    })
  let leaving: Promise<void> | undefined
  ownShutdown(cluster, {
    async after() {
      leaving ??= leave(node, leaveMs)
      await leaving
      unwatch()
    },
    unref() {
      node.unref()
      unwatch()
    },
  })
  const closeSession = cluster.close.bind(cluster)
  const close = async (how?: CloseOptions): Promise<void> => {
    onEnd()
    await closeSession(how)
  }
  void node.stopped.then(onEnd)
  const stop = (): Promise<void> => close(drainMs === undefined ? {} : { drainMs })
  const unwatch = watchSignals({ signals: closeOn, stop })
  return Object.assign(cluster, { embedded: node, close })
}

function isStopSignal(value: unknown): value is StopSignal {
  return typeof value === 'string' && /^SIG(TERM|INT|HUP|QUIT|USR2|BREAK)$/.test(value)
}

async function nodeFor(
  { lazy = false, ...given }: EmbedOptions | LazyEmbedOptions,
  thread: boolean,
): Promise<Node & Pick<LocalNode, 'unref'>> {
  if (typeof lazy !== 'boolean')
    throw new NodeError('lazy: the value must be true or false', { code: 'bad-options' })
  const begin = async (closed?: AbortSignal): Promise<LocalNode> => {
    const { store } = given
    const isMade = lazy && typeof store === 'function'
    const made = isMade && { store: await untilAbort(Promise.resolve(store()), closed) }
    const options = { ...given, ...made, onEvent: given.onEvent ?? troubleLog() }
    // Each replica would be a cluster of its own, and grant the same locks.
    if (options.store === undefined && !options.peers?.length) {
      const sentence =
        "embed needs a store or peers: give all replicas one store, such as postgres(url), or sqlite('locks.db') on one machine"
      throw new NodeError(sentence, { code: 'bad-options' })
    }
    return await startNode(options as StoreNodeOptions | NodeOptions, thread)
  }
  return lazy ? deferredNode(begin, given.clientLimits) : await begin()
}

function checkOwnOptions(
  closeOn: unknown,
  leaveMs: unknown,
  thread: unknown,
  detects: unknown,
): void {
  if (typeof thread !== 'boolean')
    throw new NodeError('thread: the value must be true or false', { code: 'bad-options' })
  if (typeof detects !== 'boolean') {
    const sentence = 'detectDeadlocks: the value must be true or false'
    throw new NodeError(sentence, { code: 'bad-options' })
  }
  if (!Array.isArray(closeOn) || !closeOn.every(isStopSignal)) {
    const sentence = "closeOn: the value must be a list of signals, such as ['SIGTERM', 'SIGINT']"
    throw new NodeError(sentence, { code: 'bad-options' })
  }
  if (typeof leaveMs !== 'number' || !(leaveMs >= 0))
    throw new NodeError('leaveMs: the value must be a number of ms', { code: 'bad-options' })
}

/** Leaves with a timeout, because leaving needs the store, which may be unavailable. */
async function leave(node: Node, withinMs: number): Promise<void> {
  const limit = setTimeout(() => void node.close(), Math.min(withinMs, TIMER_MS_MAX))
  await node.leave({ withinMs }).catch(() => undefined)
  clearTimeout(limit)
  await node.close()
}

/** The events that explain why a service gets no locks, or may lose some. */
const TROUBLES: readonly string[] = [
  'awaits',
  'duplicate-name',
  'impaired',
  'repaired',
  'no-thread',
  'peer-unreachable',
  'program-blocked',
  'record-put-back',
  'store-unsafe',
  'attachment-failed',
  'awaiting-voters',
  'catching-up',
  'refused',
  'restarting',
  'store-away',
]

function troubleLog(): (event: NodeEvent) => void {
  // biome-ignore lint/style/noRestrictedGlobals: only readers of the log get this time
  const now = (): Date => new Date()
  const log = createLog({
    format: 'text',
    level: 'info',
    node: 'holdfast',
    stream: process.stderr,
    now,
  })
  let hasWaited = false
  return (event) => {
    const inner = 'fact' in event ? event.fact : event
    hasWaited ||= inner.kind === 'awaits'
    if (TROUBLES.includes(inner.kind) || (hasWaited && inner.kind === 'founded-over'))
      log.event(event)
    if (inner.kind === 'stopped' && inner.why === 'halted')
      log.write('error', inner.kind, { message: `stops: ${inner.reason}` })
  }
}
