/** The jobs that a simulated program runs against the client library's public API. */
import {
  type AcquireOptions,
  type Cluster,
  type ConvertOptions,
  type Lock,
  LockDeniedError,
  LockInDoubtError,
  type LockMode,
  type Lockspace,
  LockTimeoutError,
} from '@holdfast/client'
import { leaderElection, requestAll, semaphore } from '@holdfast/client/recipes'
import { webLocks } from '@holdfast/client/web-locks'
import type { Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { Violation } from '../checkers/checker.ts'
import { areCompatible } from '../checkers/lock-modes.ts'
import { watchOrder } from './callback-order.ts'
import type { Process } from './process.ts'
import type { Entry, Held, ProgramChecker } from './program-checker.ts'
import { delay, performance, setTimeout } from './virtual-system.ts'

export interface JobContext {
  readonly process: Process
  readonly cluster: Cluster
  readonly checker: ProgramChecker
  readonly random: Random
  /** Checks that an error which the job does not rethrow is an expected one. */
  checkError(error: unknown): void
  /** In a world that allows it, the connections may break now. The node gets the last calls, and its answers are lost. */
  mayCut(): void
}

export type Job = (context: JobContext) => Promise<unknown>

export const MODES: readonly LockMode[] = ['NL', 'CR', 'CW', 'PR', 'PR', 'PW', 'EX', 'EX']
const NAMES = ['a', 'b', 'c', 'd', 'e', 'f']
/** The reason with which a program aborts its own calls. */
export const ABORT_REASON = new Error('the program waits no longer')
/**
 * How late a timeout may fire, according to the docs of `timeoutMs`. Looking up the holder may take as long
 * again.
 */
const LATE_MS = 250 + 250

export function drawHoldMs(random: Random): Millis {
  return random.below(random.pick([5, 50, 50, 500, 3_000]))
}

function drawTimeoutMs(random: Random): Millis {
  return 1 + random.below(random.pick([20, 500, 5_000]))
}

export function drawSignal(random: Random): AbortSignal {
  const controller = new AbortController()
  setTimeout(() => controller.abort(ABORT_REASON), drawTimeoutMs(random)).unref()
  return controller.signal
}

/** Draws one way to limit a wait, or none. */
export function drawLimit(
  random: Random,
): Pick<AcquireOptions, 'signal' | 'timeoutMs' | 'noQueue'> {
  const way = random.below(6)
  if (way === 0) return { timeoutMs: drawTimeoutMs(random) }
  if (way === 1) return { noQueue: true }
  return way === 2 ? { signal: drawSignal(random) } : {}
}

/** Checks that a call which has just begun ends within its timeout. */
export function inTime<Value>(
  process: Process,
  timeoutMs: Millis | undefined,
  call: Promise<Value>,
): Promise<Value> {
  const since = performance.now() - process.totalStalledMs
  return call.finally(() => {
    const tookMs = performance.now() - process.totalStalledMs - since
    if (timeoutMs === undefined || tookMs <= timeoutMs + LATE_MS) return
    const text = `a call of ${process.program} took ${tookMs} ms of ${timeoutMs}`
    throw new Violation('programs', text)
  })
}

export async function take(
  context: JobContext,
  space: Lockspace,
  key: string,
  given: AcquireOptions,
): Promise<Entry<Lock>> {
  const { process, checker, random } = context
  const { program } = process
  const options = { ...drawLimit(random), ...given }
  const { mode, timeoutMs } = options
  checker.note(program, 'asks', { key, mode, timeoutMs })
  const name = key.slice(key.lastIndexOf('/') + 1)
  const lock = await inTime(process, timeoutMs, space.acquire(name, options))
  const entry = { process, key, lock, hasHoldLimit: given.maxHoldMs !== undefined }
  checker.enter(entry)
  if (mode === 'EX') checker.assertNewest(entry)
  return entry
}

/** Does the work, and unlocks the lock in one of the ways that programs have. */
export async function holding(
  context: JobContext,
  entry: Entry<Lock>,
  work: () => Promise<unknown>,
): Promise<void> {
  const { checker } = context
  try {
    await work()
  } finally {
    checker.leave(entry)
    const { signal } = entry.lock
    await unlock(context, entry)
    assertAborted(signal, entry)
  }
}

/** `release` returns before its node has the unlock, so this also finds a signal that waits for the answer. */
function assertAborted({ aborted }: AbortSignal, { process, key }: Entry): void {
  if (aborted) return
  throw new Violation('programs', `${process.program} unlocked ${key}, and its signal was silent`)
}

async function unlock({ checker, random }: JobContext, { key, lock }: Entry<Lock>): Promise<void> {
  if (mayWrite(lock)) await checker.write(key, (value) => lock.unlock({ value }))
  else if (random.chance(1, 4)) lock.release()
  else await lock.unlock()
}

function mayWrite({ mode, value }: Lock): boolean {
  return value !== undefined && mode === 'EX'
}

async function convert(
  { checker, process, random }: JobContext,
  entry: Entry<Lock>,
  convertInOrder: Lock['convert'],
): Promise<void> {
  const { key, lock } = entry
  const { program } = process
  const mode = random.pick(MODES)
  // A conversion that never waits must not have a wait limit.
  const mayWait = MODES.some(
    (other) => areCompatible(lock.mode, other) && !areCompatible(mode, other),
  )
  const convertWith = (options: ConvertOptions): Promise<void> =>
    inTime(process, options.timeoutMs, convertInOrder(mode, options)).catch(async (error) => {
      if (!LockInDoubtError.is(error)) throw error
      const hasLimit = (options.timeoutMs ?? options.signal) !== undefined
      if (!checker.isExempt('conversion-in-doubt', { hasLimit })) throw error
      if ((await error.outcome) !== 'granted') throw ABORT_REASON
    })
  checker.note(program, 'converts', { key, mode })
  if (mayWrite(lock))
    await checker.write(key, (value) => convertWith({ value, signal: drawSignal(random) }))
  else await convertWith(mayWait ? drawLimit(random) : {})
  checker.granted(entry)
  if (!lock.held || lock.mode === mode) return
  throw new Violation('programs', `${program} converted ${key} to ${mode}, and has ${lock.mode}`)
}

/** Holds a lock, converts it, and takes locks below it. */
async function work(
  context: JobContext,
  space: Lockspace,
  key: string,
  parent?: Lock,
): Promise<void> {
  const { random } = context
  const options = { mode: random.pick(MODES), useValue: true, ...(parent && { parent }) }
  const entry = await take(context, space, key, options)
  await holding(context, entry, async () => {
    const convertInOrder = await watchOrder(entry.lock, context.process.program)
    do {
      await delay(drawHoldMs(random))
      const step = random.below(6)
      if (step < 2) await convert(context, entry, convertInOrder)
      if (step === 2 && parent === undefined) await work(context, space, `${key}/below`, entry.lock)
    } while (random.chance(1, 2))
  })
}

const plain: Job = (context) =>
  work(context, context.cluster.lockspace('plain'), `plain/${context.random.pick(NAMES)}`)

const steady: Job = async (context) => {
  const { cluster, process, random } = context
  const hold = async (key: string, parent?: Lock): Promise<void> => {
    const options = { mode: 'EX', useValue: true, ...(parent && { parent }) } as const
    const entry = await take(context, cluster.lockspace('steady'), key, options)
    const below = (): Promise<void> => hold(`${key}/below`, entry.lock)
    const goesDeeper = key.split('/').length < 4 && random.chance(1, 2)
    await holding(context, entry, async () => {
      const isUrgent = random.chance(1, 2)
      await (goesDeeper ? below() : delay(random.below(isUrgent ? 4_000 : 20_000)))
    })
  }
  await hold(`steady/${process.program}-${random.pick(NAMES)}`)
}

/** Lets a conversion wait for long, behind another lock of the same program. Both locks must survive a failure meanwhile. */
const upgrader: Job = async (context) => {
  const { cluster, checker, process, random } = context
  const [space, key] = [cluster.lockspace('steady'), `steady/${checker.newOwner(process.program)}`]
  const blocker = await take(context, space, key, { mode: 'PR' })
  const mayUnlock = Promise.withResolvers<void>()
  const blocking = holding(context, blocker, () => mayUnlock.promise).catch(context.checkError)
  try {
    const mode = random.pick<LockMode>(['NL', 'CR', 'PR'])
    const entry = await take(context, space, key, { mode, useValue: true })
    await holding(context, entry, async () => {
      const upgrading = entry.lock.convert('EX', { noDeadlockWait: true })
      await Promise.race([upgrading, delay(random.below(20_000), undefined, { ref: false })])

      mayUnlock.resolve()
      await upgrading
      checker.granted(entry)
      await delay(random.below(10_000))
      // The checker reports a violation if this reader is granted, as it would be after a reclaim in the old
      // mode.
      const reader = await take(context, space, key, { mode: 'PR', noQueue: true })
      await holding(context, reader, () => Promise.resolve())
    })
  } finally {
    mayUnlock.resolve()
    await blocking
  }
}

/** Queues behind the requests that a lock listing shows, for a root lock or a child lock. */
const queuer: Job = async (context) => {
  const { cluster, checker, process, random } = context
  const [space, owner] = [cluster.lockspace('queue'), checker.newOwner(process.program)]
  const earlier: string[] = []
  const filter = { resource: { space: 'queue', name: 'top' }, below: true }
  const isBelow = random.chance(1, 2)
  await using parent = isBelow
    ? await space.acquire('top', { mode: 'NL', anyOrder: true, owner })
    : undefined
  for await (const lock of cluster.locks({ filter })) {
    const isSame = (lock.resource.path !== undefined) === isBelow
    if (isSame && lock.queue === 'waiting') earlier.push(lock.owner ?? '')
  }
  const askedAt = checker.now
  process.observed.queuedAt.set(owner, Infinity)
  await using lock = await space.acquire('top', { owner, ...(parent && { parent }) })
  checker.assertFifoOrder({ process, owner, askedAt }, earlier)
  const entry = { process, key: isBelow ? 'queue/top/top' : 'queue/top', lock }
  await holding(context, entry, async () => {
    checker.enter(entry)
    await delay(random.below(1_000))
  })
}

const kept: Job = async (context) => {
  const { cluster, random } = context
  const options = { keep: true, mode: random.pick<LockMode>(['PR', 'EX']) }
  const entry = await take(
    context,
    cluster.lockspace('kept'),
    `kept/${random.pick(NAMES)}`,
    options,
  )
  await holding(context, entry, () => delay(drawHoldMs(random) / 10))
}

/** Often outlasts its `maxHoldMs`. */
export const overstayer: Job = async (context) => {
  const { cluster, random } = context
  const [space, key] = [cluster.lockspace('plain'), `plain/${random.pick(NAMES)}`]
  const mode = random.pick<LockMode>(['PR', 'EX'])
  const maxHoldMs = 1 + drawHoldMs(random)
  // Until its unlock, the lock must stay for as long as any other of this program.
  await using witness = await space.acquire('witness', { mode: 'NL' })
  const entry = await take(context, space, key, { mode, useValue: true, maxHoldMs })
  const { token } = entry.lock
  const lock = {
    mode,
    token,
    signal: witness.signal,
    get held() {
      return witness.held
    },
  }
  const rollback = { process: entry.process, key, lock }
  context.checker.leave(entry)
  context.checker.enter(rollback)
  await delay(drawHoldMs(random))
  context.checker.leave(rollback)
  entry.lock.release()
}

/** A program can have a lockspace open only once. */
const spaceUsers = new WeakSet<Cluster>()

const spaceUser: Job = async (context) => {
  const { cluster, random } = context
  if (spaceUsers.has(cluster)) return
  spaceUsers.add(cluster)
  try {
    const space = await cluster.openLockspace('opened', { onRecovery: () => undefined })
    const key = `opened/${random.pick(NAMES)}`
    // Some programs still hold their lock when they leave. The checker tracks the lock until its signal
    // aborts.
    const hold = () =>
      take(context, space, key, { mode: 'EX' }).then(() => delay(drawHoldMs(random)))
    const using = random.chance(1, 2) ? hold() : work(context, space, key)
    await using.finally(() => space.leave({ force: 'discard' }))
  } finally {
    spaceUsers.delete(cluster)
  }
}

/** Registers the locks that a recipe has taken with the checker, for as long as its body runs. */
export async function inBody(
  { process, checker, random }: JobContext,
  locks: readonly (readonly [key: string, Held])[],
): Promise<void> {
  const entries = locks.map(([key, lock]) => ({ process, key, lock }))
  for (const entry of entries) checker.enterCallback(entry)
  await delay(drawHoldMs(random))
  for (const entry of entries) checker.leave(entry)
}

/** More callers than slots. Some give a smaller size, so that permits name busy slots. */
export async function crowdSemaphore(context: JobContext): Promise<void> {
  const { cluster, checker, process, random } = context
  const slots = random.pick([2, 9])
  const call = (): Promise<void> => {
    const size = random.chance(1, 8) ? slots - 1 : slots
    const pool = semaphore(cluster.lockspace('recipes'), `slots-${slots}`, { slots: size })
    const weight = random.chance(1, 3) ? 1 + random.below(size) : 1
    const { noQueue, ...limits } = drawLimit(random)
    return pool.request({ ...limits, ...(noQueue && { timeoutMs: 0 }), weight }, async (lock) => {
      const entry = { process, key: `recipes/${lock.name}`, lock, share: { weight, slots } }
      checker.enterCallback(entry)
      checker.assertNewest(entry)
      checker.assertWithinLimit(entry, slots)
      checker.counts.semaphoreEntries += 1
      checker.counts.semaphoreWorlds = 1
      await delay(drawHoldMs(random) / 4)
      checker.leave(entry)
    })
  }
  const unlockByHandle = async (): Promise<unknown> => {
    const pool = semaphore(cluster.lockspace('recipes'), `slots-${slots}`, { slots })
    return await (await pool.tryAcquire())?.handle.unlock()
  }
  await unlockByHandle()
  await Promise.all(Array.from({ length: slots + 2 }, () => call().catch(context.checkError)))
}

const recipe: Job = (context) => {
  const { cluster, process, random } = context
  const space = cluster.lockspace('recipes')
  const names = [random.pick(NAMES), random.pick(NAMES)]
  const pause = (): Promise<void> => delay(drawHoldMs(random))
  const body = (...locks: Lock[]): Promise<void> =>
    inBody(
      context,
      locks.map((lock) => [`recipes/${lock.name}`, lock]),
    )
  return random.pick<() => Promise<unknown>>([
    () => requestAll(space, names, ({ locks }) => body(...new Set(locks))),
    () => crowdSemaphore(context),
    () => leaderElection(space, 'leader').lead(process.program, pause),
    () => leaderElection(space, 'leader').leader(),
    () =>
      webLocks(cluster).request(random.pick(NAMES), () =>
        delay(drawHoldMs(random), 0, { ref: false }),
      ),
  ])()
}

/** A lock that is held from before a query until after its answer must be in that answer. */
async function queryOwnLock(context: JobContext): Promise<void> {
  const { cluster, process, random } = context
  const [space, name] = [cluster.lockspace('plain'), random.pick(NAMES)]
  const entry = await take(context, space, `plain/${name}`, { mode: 'PR' })
  await holding(context, entry, async () => {
    await delay(drawHoldMs(random))
    if ((await space.whoHas(name)) === undefined && entry.lock.held)
      throw new Violation('programs', `whoHas calls ${name} free, which ${process.program} holds`)
  })
}

const query: Job = (context) =>
  context.random.pick<() => Promise<unknown>>([
    () => context.cluster.status(),
    () => context.cluster.lockspace('plain').whoHas(context.random.pick(NAMES)),
    () => queryOwnLock(context),
  ])()

/** No other call has this name, so it is never busy. The exception is the call's own copy in a lost session. */
const loner: Job = async ({ cluster, checker, process, random }) => {
  const [name, since] = [checker.newOwner(process.program), checker.now]
  const limit = random.chance(1, 2) ? { timeoutMs: drawTimeoutMs(random) } : { noQueue: true }
  await cluster
    .lockspace('recipes')
    .request(name, limit, () => undefined)
    .catch((error: unknown) => {
      const isBusy = LockTimeoutError.is(error)
        ? error.reason === 'busy'
        : LockDeniedError.is(error)
      if (!isBusy) throw error
      checker.assertExcused(process, `found ${name} busy`, error, { since })
    })
}

export const jobs: readonly Job[] = [
  loner,
  plain,
  plain,
  plain,
  queuer,
  queuer,
  steady,
  upgrader,
  kept,
  spaceUser,
  recipe,
  query,
]
