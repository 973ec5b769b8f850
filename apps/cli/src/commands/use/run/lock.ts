/** Waits for the lock of `holdfast run`, also while nodes restart and while the cluster has no majority. */
import {
  type Cluster,
  ConnectError,
  connect,
  type Lock,
  LockDeniedError,
  LockLostError,
  LockRefusedError,
  LockTimeoutError,
  type NodeStatus,
  SessionClosedError,
} from '@holdfast/client'
import { planRun, RunClaim, type RunName } from '@holdfast/client/internal'
import { semaphore } from '@holdfast/client/recipes'
import type { Access } from '../../../access/access.ts'
import { dialOptionsOf } from '../../../access/open-cluster.ts'
import { EXIT, ExitError, usageError } from '../../../io/exit-code.ts'
import type { Terminal } from '../../../io/terminal.ts'
import { after, delay } from '../../../io/timer.ts'
import { describeTrouble } from '../../../io/trouble.ts'
import { graceRefusal } from './lease.ts'
import type { RunOptions } from './options.ts'

/** How long the command looks for a node by default, in ms. */
const CONNECT_TIMEOUT_MS = 5_000
/** After this wait the user gets an explanation, unless another program has the lock, in ms. */
const SILENCE_MS = 2_000
/** How long the command waits for a node's reason why nothing is granted, in ms. */
const ANSWER_MS = 1_000

/** The death of `run` is not that of its command, so the node must wait out even the longest lease, in ms. */
const OUTLIVE_MS = 10_000

/** The longest label of a lock, in characters. */
const LABEL_MAX = 64

/** The client has no connection. */
const NO_NODE = { why: 'no node answers', help: 'start a node, or check its address' }
/** The client has a connection, but gets no answer. */
const NO_ANSWER = { why: 'the cluster does not answer', help: 'see `holdfast status`' }

const HAS_RUN = 'the job has run already, and its marker has not expired'

export interface LockRequest {
  readonly name: string
  /** The name of the holder in lists of locks. */
  readonly holder: string
  readonly options: RunOptions
  readonly access: Access
  readonly terminal: Terminal
  /** Ends the wait. */
  readonly signal: AbortSignal
}

export interface LockOfRun {
  readonly cluster: Cluster
  readonly lock: Lock
  /** For a job. Unless its command has begun, the disposal leaves the run to others. */
  readonly claim?: RunClaim
}

/**
 * Waits for the lock. Rejects with the errors of `connect` and `acquire`, and with `ExitError` on timeout.
 * The wait survives a node restart: only the initial connect gives up after a few seconds.
 */
export async function waitForLock(request: LockRequest): Promise<LockOfRun> {
  if (request.options.job) return await claimJob(request, request.options.job)
  const { noWait, waitMs = noWait ? CONNECT_TIMEOUT_MS : undefined } = request.options
  const endsAt = performance.now() + (waitMs ?? Number.POSITIVE_INFINITY)
  for (let patienceMs = waitMs ?? CONNECT_TIMEOUT_MS; ; patienceMs = endsAt - performance.now()) {
    const cluster = await connectToLock(request, patienceMs)
    try {
      const lock = await acquire(cluster, request, endsAt)
      request.signal.throwIfAborted()
      return { cluster, lock }
    } catch (error) {
      await cluster.close({ drainMs: 0 })
      if (!isOutage(error) || performance.now() >= endsAt) throw error
    }
  }
}

/** Takes the lock and sets the marker, as `runOnce` does. It tries for as long as that is safe, unless `-w` is shorter. */
async function claimJob(request: LockRequest, job: RunName): Promise<LockOfRun> {
  const { name, signal, options } = request
  const { space, waitMs = Number.POSITIVE_INFINITY } = options
  const [dueAt, endsAt] = [Date.now(), performance.now() + waitMs]
  const cluster = await connectToLock(request, Math.min(waitMs, planRun(job, dueAt).claimMs))
  const timeoutMs = Math.max(endsAt - performance.now(), ANSWER_MS)
  const terms = { ...job, dueAt, signal, timeoutMs, ...(options.noWait && { turnMs: ANSWER_MS }) }
  const claim = new RunClaim(cluster.lockspace(space), name, terms)
  const waiting = new AbortController()
  void reportTrouble(cluster, request, waiting.signal).catch(() => undefined)
  try {
    const lock = await claim.take()
    if (lock === undefined) throw await whyNotHere(cluster, request, claim)
    signal.throwIfAborted()
    return { cluster, lock, claim }
  } catch (error) {
    await claim[Symbol.asyncDispose]()
    const failure = await whyNoJob(cluster, error)
    await cluster.close()
    throw failure
  } finally {
    waiting.abort()
  }
}

async function whyNotHere(cluster: Cluster, request: LockRequest, claim: RunClaim): Promise<Error> {
  // The claim may have the lock itself.
  await claim[Symbol.asyncDispose]()
  const { name, options, terminal } = request
  // Also with `-E 0`, because nobody else will do this run.
  if (claim.skipped) terminal.tell(`${name}: ${claim.skipped}`, { event: 'skipped' })
  const holder = await whoHasIt(cluster, request)
  return new NotGranted(false, options, holder ?? (claim.skipped ? undefined : HAS_RUN), {})
}

/** The code of a busy lock would be wrong: with `-E 0` a job that ran nowhere would count as done. */
async function whyNoJob(cluster: Cluster, error: unknown): Promise<unknown> {
  if (!LockTimeoutError.is(error) && !LockRefusedError.is(error)) return error
  const trouble = LockTimeoutError.is(error) ? await troubleOf(cluster) : undefined
  const why = trouble === undefined ? '' : `; ${trouble.why}. To help: ${trouble.help}`
  const sentence = `the command was not started: ${error.message}${why}`
  return new ExitError(sentence, { exitCode: EXIT.unavailable, cause: error })
}

/** True when a new session may succeed. An operator's revocation is final, so it is no outage. */
function isOutage(error: unknown): boolean {
  if (LockLostError.is(error)) return error.reason !== 'revoked'
  return ConnectError.is(error) || SessionClosedError.is(error)
}

async function connectToLock(request: LockRequest, patienceMs: number): Promise<Cluster> {
  const cluster = await connectWithNotice(request, patienceMs)
  const refusal = await graceRefusal(cluster, request.options)
  if (refusal === undefined) return cluster
  await cluster.close()
  throw usageError(refusal)
}

async function connectWithNotice(
  { holder, access, terminal, signal, options: { sessionTimeoutMs } }: LockRequest,
  patienceMs: number,
): Promise<Cluster> {
  const cancelNotice = after(SILENCE_MS, () =>
    terminal.tell(`no node answers yet at ${access.addresses.join(', ')}`, { event: 'no-node' }),
  )
  try {
    const options = {
      name: holder,
      patienceMs,
      signal,
      outliveMs: OUTLIVE_MS,
      ...(sessionTimeoutMs !== undefined && { sessionTimeoutMs }),
    }
    return await connect(access.addresses, { ...options, ...dialOptionsOf(access) })
  } catch (error) {
    const [, fault] = /^TypeError: sessionTimeoutMs: (.*)/.exec(String(error)) ?? []
    throw fault === undefined ? error : usageError(`--session-timeout ${fault.replace(' ', 'ms ')}`)
  } finally {
    cancelNotice()
  }
}

async function acquire(cluster: Cluster, request: LockRequest, endsAt: number): Promise<Lock> {
  const waiting = new AbortController()
  void reportTrouble(cluster, request, waiting.signal).catch(() => undefined)
  try {
    return await requestUntil(cluster, request, endsAt)
  } catch (error) {
    const isOver = LockTimeoutError.is(error)
    // With `-E 0` a job that ran nowhere would count as done.
    if (isOver && error.reason !== 'busy') throw await unavailableError(cluster, request, error)
    if (!isOver && !isBusy(error)) throw error
    const holder = await whoHasIt(cluster, request)
    const failure = new NotGranted(isOver, request.options, holder, { cause: error })
    throw failure
  } finally {
    waiting.abort()
  }
}

/** With little time left it first tries without queueing, so that the timeout cannot beat the grant of a free lock. */
async function requestUntil(cluster: Cluster, request: LockRequest, endsAt: number): Promise<Lock> {
  const leftMs = (): number => Math.max(1, Math.ceil(endsAt - performance.now()))
  if (leftMs() >= ANSWER_MS) return await requestLock(cluster, request, leftMs())
  try {
    const once = { ...request, options: { ...request.options, noWait: true } }
    return await requestLock(cluster, once, ANSWER_MS)
  } catch (error) {
    if (!isBusy(error) || request.options.noWait) throw error
  }
  return await requestLock(cluster, request, leftMs())
}

function isBusy(error: unknown): boolean {
  return LockDeniedError.is(error) || error instanceof NoFreeSlot
}

async function requestLock(
  cluster: Cluster,
  { name, options, signal }: LockRequest,
  timeoutMs: number,
): Promise<Lock> {
  const limits = { signal, ...(Number.isSafeInteger(timeoutMs) && { timeoutMs }) }
  const { space, mode, range, slots, noWait, inodeOf } = options
  const lockspace = cluster.lockspace(space)
  if (slots === undefined) {
    const part = range === undefined ? {} : { range }
    // As in `fileLocks`, a waiter blocks nobody.
    const file = inodeOf === undefined ? {} : { anyOrder: true, label: labelOf(inodeOf) }
    return lockspace.acquire(name, { mode, noQueue: noWait, ...limits, ...part, ...file })
  }
  const pool = semaphore(lockspace, name, { slots })
  if (!noWait) return pool.acquire(limits)
  const free = await pool.tryAcquire(limits)
  if (free) return free
  throw new NoFreeSlot()
}

/** The end of the path, so that operators see which file the inode is. */
function labelOf(path: string): string {
  return path.replaceAll('\ufeff', '').slice(-LABEL_MAX).toWellFormed() || 'a file'
}

/** All slots are taken. */
class NoFreeSlot extends Error {
  override readonly name = 'NoFreeSlot'
}

/** Another program has the lock. */
export class NotGranted extends Error {
  override readonly name = 'NotGranted'

  constructor(
    isOver: boolean,
    { mode, slots }: RunOptions,
    holder: string | undefined,
    options: ErrorOptions,
  ) {
    const asked = slots === undefined ? mode : `one of ${slots} slots`
    const message = `${isOver ? 'was not granted in time' : 'is busy'}: you asked for ${asked}`
    super(holder === undefined ? message : `${message}; ${holder}`, options)
  }
}

/** Describes the holder; `undefined` when the cluster does not answer soon. */
async function whoHasIt(
  cluster: Cluster,
  { name, options }: LockRequest,
): Promise<string | undefined> {
  const { space, slots, mode, range } = options
  const wanted = range === undefined ? { mode } : { mode, range }
  // The holder of the first slot stands for all of them.
  const answer = cluster.lockspace(space).whoHas(slots === undefined ? name : `${name}/1`, wanted)
  return await answerSoon(answer)
}

/** The answer, or `undefined` when it fails or is late. The timer ends with the answer, so that the command can exit. */
function answerSoon<Answer>(asking: Promise<Answer>): Promise<Answer | undefined> {
  const { promise: late, resolve } = Promise.withResolvers<undefined>()
  const stop = after(ANSWER_MS, () => resolve(undefined))
  return Promise.race([asking.catch(() => undefined), late]).finally(stop)
}

/** Tells the user why nothing is granted, and again when the reason changes. */
async function reportTrouble(
  cluster: Cluster,
  { name, terminal }: LockRequest,
  signal: AbortSignal,
): Promise<void> {
  for (let lastReported = ''; ;) {
    await delay(SILENCE_MS, signal)
    const trouble = troubleIn(await cluster.status())
    const why = trouble?.why ?? ''
    if (trouble !== undefined && why !== lastReported && !signal.aborted) {
      terminal.tell(`${name} cannot be granted at the moment: ${why}`, {
        event: 'trouble',
        ...trouble,
      })
    }
    lastReported = why
  }
}

const NODE_LAG_MS = 1_000

/**
 * After a lock is lost, reports what is wrong with the cluster. The error itself only says that the session
 * ended.
 */
export async function reportWhyLost(
  cluster: Cluster,
  loss: unknown,
  terminal: Terminal,
): Promise<void> {
  if (!isOutage(loss)) return
  const ask = async (): Promise<NodeStatus | undefined> => await answerSoon(cluster.status())
  const first = await ask()
  // The command ends before its lease, and so before the node has lost its own.
  const { trouble } = (first && !first.trouble ? await delay(NODE_LAG_MS).then(ask) : first) ?? {}
  if (trouble === undefined) return
  terminal.tell(`no lock can be granted now: ${describeTrouble(trouble)}`, {
    event: 'trouble',
    ...trouble,
  })
}

/** The error when the cluster, and no holder, has kept the lock from the command. */
async function unavailableError(
  cluster: Cluster,
  { name }: LockRequest,
  cause: LockTimeoutError,
): Promise<ExitError> {
  const trouble = await troubleOf(cluster)
  const sentence = trouble
    ? `${name} was not granted, because no lock can be granted now: ${trouble.why}. To help: ${trouble.help}`
    : `${cause.message}. To help: ${NO_ANSWER.help}`
  return new ExitError(sentence, { exitCode: EXIT.unavailable, cause })
}

async function troubleOf(cluster: Cluster): Promise<NodeStatus['trouble']> {
  const status = await answerSoon(cluster.status())
  if (cluster.node === undefined) return NO_NODE
  return status === undefined ? NO_ANSWER : troubleIn(status)
}

/** Why this node grants nothing. Draining counts, because the client would have left for another node if it knew one. */
function troubleIn({ trouble, node, members }: NodeStatus): NodeStatus['trouble'] {
  const isDrained = members.some((member) => member.node === node && member.state === 'drained')
  if (trouble !== undefined || !isDrained) return trouble
  return {
    why: `${node} is drained, and grants no new locks`,
    help: `give the address of another node too, or end the draining: holdfast resume ${node}`,
  }
}
