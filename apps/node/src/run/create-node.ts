/**
 * Runs a complete node in this process: the state machine with a real clock, transport and disk. One `Node`
 * can span several incarnations, because it restarts automatically after an eviction.
 */

import { type Cluster, createCluster } from '@holdfast/client'
import { type Work, workOf } from '@holdfast/client/internal'
import type { Millis, NodeName } from '@holdfast/primitives'
import { checkNodeVersion, defined, plainOptions } from '@holdfast/primitives/internal'
import type { NodeStatus } from '@holdfast/session/internal'
import type { HostRegister, ProofOfDeath } from '@holdfast/store/register'
import { delay } from '@holdfast/transport/timers'
import { createLocalPort, type LocalPort } from '../gateway/local-port.ts'
import { ensureClientToken } from '../host/client-token.ts'
import { locksForHeap } from '../host/memory.ts'
import { atExit } from '../host/process-exit.ts'
import { openRecordStore, type RecordStore } from '../host/record-store.ts'
import { untilAbort } from '../host/until-abort.ts'
import { type HttpServer, startHttpServer } from '../http/http-server.ts'
import { Tally } from '../http/tally.ts'
import { checkOptions, checkTls } from '../options/check-options.ts'
import { assertNoBlockLimit, messageOf, NodeError } from '../options/errors.ts'
import { connectOptions, leaveOptions, OF_TLS } from '../options/option-names.ts'
import type { NodeOptions, NodeTls, StoreNodeOptions } from '../options/options.ts'
import { withTransport } from '../options/transport-option.ts'
import type { Access } from '../rights/access.ts'
import { hostLimits } from './host-limits.ts'
import type { RunningIncarnation } from './incarnation.ts'
import { type DaemonDefaults, embedDefaults } from './membership-options.ts'
import type { LocalConnectOptions, LocalNode, StartEnd } from './node.ts'
import { startIncarnation } from './start-incarnation.ts'
import { registerOf, withName } from './store-mode.ts'
import { type IncarnationOptions, renewTls } from './transport-setup.ts'

const RESTART_PAUSE_MS: Millis = 500

/** A node with the extra methods that the daemon and the worker thread need. */
export interface DaemonNode extends LocalNode {
  /** The size of the lock engine's tables. */
  rowCount(): number
  openPort(): Promise<LocalPort>
  /** For a process that exits: stops, and tells the peers at once. Returns what the store should learn. Idempotent. */
  exit(): ProofOfDeath | undefined
}

export async function createDaemonNode(
  given: NodeOptions | StoreNodeOptions,
  defaults: DaemonDefaults & Pick<IncarnationOptions, 'isThreaded'> = embedDefaults(given),
): Promise<DaemonNode> {
  checkNodeVersion(process.versions)
  const options = withTransport(withName(given))
  checkOptions(options)
  if (options.exclusiveName === true && given.name === undefined) {
    throw new NodeError('exclusiveName: needs a name', { code: 'bad-options' })
  }
  const store = await openRecordStore(options.dataDir)
  let access: Access | undefined
  let register: HostRegister | undefined
  try {
    const clientToken = options.clientToken ?? (await ensureClientToken(options.dataDir))
    access = await openAccess({ ...options, clientToken })
    register = await registerOf(options)
    const limits = { locksMax: locksForHeap(), ...defined(options.limits ?? {}) }
    const clientsMax = hostLimits(options).sessionsMax
    options.onEvent?.({ kind: 'limits', locksMax: limits.locksMax, clientsMax })
    const node = new RunningNode(
      { ...withTally(options), ...defaults, limits, clientToken, access, register },
      store,
    )
    await node.openHttp()
    await node.begin().catch(async (error: unknown) => {
      await node.closeHttp()
      throw error
    })
    if (register !== undefined) void node.stopped.then(atExit(() => void node.exit()))
    return node
  } catch (error) {
    access?.close()
    await register?.close()
    await store.close()
    throw error
  }
}

/** Loads the access control code only if there is an access file. */
async function openAccess(options: NodeOptions): Promise<Access | undefined> {
  if (options.accessFile === undefined) return undefined
  const rights = await import('../rights/access.ts')
  return await rights.Access.open(options.accessFile, options)
}

/** Without the option `http` the node counts nothing for metrics. */
function withTally(options: NodeOptions): NodeOptions & { readonly tally?: Tally } {
  if (options.http === undefined) return options
  const tally = new Tally()
  const { onEvent } = options
  return {
    ...options,
    tally,
    onEvent(event) {
      tally.onNodeEvent(event)
      onEvent?.(event)
    },
  }
}

class RunningNode implements DaemonNode {
  readonly name: NodeName
  #options: IncarnationOptions
  readonly #store: RecordStore
  readonly #over = Promise.withResolvers<StartEnd>()
  #incarnation: RunningIncarnation | undefined
  #beginning: Promise<RunningIncarnation> | undefined
  #address = ''
  #http: HttpServer | undefined
  #isOver = false
  #isLeaving = false
  /** Its sessions cannot fail over, so this work would lose its locks with the node. */
  #work: readonly Work[] = []
  #haltReason = ''
  /** Set while the start after an eviction fails. */
  #restartFailure: string | undefined
  #nextFailure = Promise.withResolvers<void>()
  #closing: Promise<void> | undefined

  constructor(options: IncarnationOptions, store: RecordStore) {
    this.name = options.name
    this.#options = options
    this.#store = store
    void this.stopped.then(() => options.access?.close())
    void this.stopped.then(() => options.register?.close())
  }

  get address(): string {
    return this.#address
  }

  get httpAddress(): string | undefined {
    return this.#http?.address
  }

  get stopped(): Promise<StartEnd> {
    return this.#over.promise
  }

  rowCount(): number {
    return this.#incarnation?.running?.machine.engine.rowCount ?? 0
  }

  async openHttp(): Promise<void> {
    const { http, tally, listen, onEvent } = this.#options
    if (http === undefined || tally === undefined) return
    void this.stopped.then(() => {
      this.#isOver = true
    })
    this.#http = await startHttpServer(http, listen?.port ?? 7_400, {
      tally,
      isOver: () => this.#isOver,
      status: () => this.status(),
      running: () => this.#incarnation?.running,
      readableBy: (token) => {
        const { access } = this.#options
        const user = access?.users.withToken(token)
        return (space) => access === undefined || user?.mayRead(space) === true
      },
    })
    onEvent?.({ kind: 'http-started', address: this.#http.address })
  }

  async closeHttp(): Promise<void> {
    await this.#http?.close()
  }

  async begin(): Promise<RunningIncarnation> {
    this.#beginning ??= startIncarnation(this.#options, this.#store)
    const incarnation = await this.#beginning
    this.#beginning = undefined
    this.#incarnation = incarnation
    this.#address = incarnation.address
    void incarnation.ended.then((end) => this.#onEnded(end))
    return incarnation
  }

  async connect(given: LocalConnectOptions = {}): Promise<Cluster> {
    const { mayBlockMs, ...options } = connectOptions(given)
    assertNoBlockLimit(mayBlockMs)
    const { clientLimits } = this.#options
    const cluster = await createCluster({
      ...options,
      openPort: (signal) => untilAbort(this.openPort(), signal),
      ...(clientLimits === undefined ? {} : { limits: clientLimits }),
    })
    this.#work = [...this.#work.filter(({ isOver }) => !isOver), workOf(cluster)]
    return cluster
  }

  async openPort(): Promise<LocalPort> {
    const { dispatcher, engineNow, reach } = await this.#running()
    return createLocalPort(dispatcher, engineNow, reach)
  }

  async status(): Promise<NodeStatus> {
    // The start after this incarnation may fail for long.
    if (this.#incarnation?.isOver !== false && this.#restartFailure === undefined)
      await Promise.race([this.#running(), this.#nextFailure.promise])
    if (this.#restartFailure !== undefined)
      throw new NodeError(this.#restartFailure, { code: 'stopped' })
    return (await this.#running()).status()
  }

  async renewTls(given: NodeTls): Promise<void> {
    const tls = plainOptions(given, OF_TLS)
    checkTls(tls)
    renewTls((await this.#running()).transport, tls)
    this.#options = { ...this.#options, tls }
  }

  async reloadAccess(): Promise<void> {
    await this.#options.access?.reload()
  }

  async leave(options?: object): Promise<void> {
    const { permanent, withinMs } = leaveOptions(options)
    const running = this.#work.filter(({ isOver }) => !isOver)
    if (running.length > 0) await Promise.all(running.map((work) => work.stop()))
    const incarnation = this.#incarnation
    if (incarnation === undefined)
      throw new NodeError(`${this.name} does not run`, { code: 'stopped' })
    this.#isLeaving = true
    incarnation.leave(permanent, withinMs)
    const { why, reason } = await this.stopped
    if (why !== 'left')
      throw new NodeError(`${this.name} did not leave: ${reason}`, { code: 'stopped' })
  }

  unref(): void {
    this.#incarnation?.unref()
  }

  exit(): ProofOfDeath | undefined {
    this.#incarnation?.exit()
    return this.#options.register?.deaths?.()
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #running(): Promise<RunningIncarnation> {
    for (;;) {
      const incarnation = this.#incarnation ?? (await this.#beginning)
      if (incarnation === undefined)
        throw new NodeError(`${this.name} has stopped${this.#haltReason}`, { code: 'stopped' })
      if (!incarnation.isOver) return incarnation
      // This incarnation is stopping. Whether another follows, as after an eviction, is known once it has
      // ended.
      await incarnation.ended
    }
  }

  async #close(): Promise<void> {
    const incarnation = this.#incarnation ?? (await this.#beginning?.catch(() => undefined))
    // A leave that the store's outage has stalled must not end in silence, which would cost the others their locks.
    if (this.#isLeaving && this.#options.register && !incarnation?.isOver) incarnation?.exit()
    this.#over.resolve({ why: 'closed', reason: 'closed by this process' })
    await incarnation?.close()
    await this.closeHttp()
    await this.#store.close()
  }

  #onEnded(end: StartEnd): void {
    this.#incarnation = undefined
    if (this.#closing !== undefined) return
    const { onEvent } = this.#options
    if (end.why === 'evicted' && !this.#isLeaving) {
      onEvent?.({ kind: 'restarting', reason: end.reason })
      // The next incarnation adopts the cluster's timing, because an admin command may have replaced the
      // configured one.
      const { timing: _, sessionTimeoutMs, ...options } = this.#options
      this.#options = {
        ...options,
        ...(sessionTimeoutMs !== undefined && { defaultSessionTimeoutMs: sessionTimeoutMs }),
      }
      this.#beginning = this.#startAgain()
      this.begin().catch(() => undefined)
      return
    }
    if (end.why === 'halted') this.#haltReason = `: ${end.reason}`
    onEvent?.({ kind: 'stopped', ...end })
    this.#over.resolve(end)
  }

  /**
   * Rejects only after `close`. What has stalled the process may also have used up its file descriptors, and a
   * program whose node gave up would live on without ever getting a lock.
   */
  async #startAgain(): Promise<RunningIncarnation> {
    while (this.#closing === undefined) {
      try {
        const incarnation = await startIncarnation(this.#options, this.#store)
        this.#restartFailure = undefined
        return incarnation
      } catch (error) {
        const reason = `${this.name} cannot start again yet, and keeps trying: ${messageOf(error)}`
        if (reason !== this.#restartFailure) this.#options.onEvent?.({ kind: 'restarting', reason })
        this.#restartFailure = reason
        this.#nextFailure.resolve()
        this.#nextFailure = Promise.withResolvers()
      }
      await delay(RESTART_PAUSE_MS)
    }
    this.#restartFailure = undefined
    throw new NodeError(`${this.name} has stopped`, { code: 'stopped' })
  }
}
