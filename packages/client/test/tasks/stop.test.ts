/** A stop never unlocks under running work, and does not wait for itself. */
import { setTimeout as delay } from 'node:timers/promises'
import { createRandom } from '@holdfast/primitives'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { fileLocks } from '../../src/files/index.ts'
import { onStopSignal } from '../../src/index.ts'
import { NamedLockspace } from '../../src/lockspace/lockspace.ts'
import * as recipes from '../../src/recipes/index.ts'
import { runInsideRecipe } from '../../src/recipes/nested-calls.ts'
import { testCluster } from '../../src/testing/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'

// The drain polls in real time, and measures its limits in the time of the test.
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] })
  vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
})
afterEach(() => void vi.useRealTimers().restoreAllMocks())

const POLLS_MS = 60
const of = (cluster) => cluster.lockspace('shop')
/** `vi.waitUntil` would advance the time. */
async function until(isTrue) {
  while (!isTrue()) await delay(5)
}
const holding = (take) => async (cluster, name, work) => {
  await using hold = await take(cluster, name)
  await work(hold)
}

const KINDS = {
  callback: [
    (cluster, name, work) => of(cluster).request(name, work),
    (cluster, name, work) => of(cluster).request(name, { keep: true }, work),
    (cluster, name, work) => recipes.requestAll(of(cluster), [name, `${name}2`], work),
    (cluster, name, work) => recipes.leaderElection(of(cluster), name).lead('me', work),
  ],
  acquired: [
    holding((cluster, name) => of(cluster).acquire(name)),
    holding((cluster, name) => of(cluster).acquire(name, { keep: true })),
    holding((cluster, name) => recipes.acquireAll(of(cluster), [name, `${name}2`])),
    holding((cluster, name) => recipes.semaphore(of(cluster), name, { slots: 2 }).acquire()),
    async (cluster, name, work) => {
      await using file = await fileLocks(cluster).open(name)
      await file.lock({ mode: 'write' })
      await work(file)
      if (file.held.length > 0) await file.unlock()
    },
  ],
  web: [(cluster, name, work) => webLocks(cluster).request(name, work)],
  job: [
    async (cluster, name, work) => {
      await using lock = await of(cluster).acquire(name)
      NamedLockspace.contextOf(of(cluster)).manager.drain.finishing.add(lock.handle)
      await runInsideRecipe(of(cluster), [lock], () => work(lock))
    },
  ],
}
const [job] = KINDS.job

/** Starts work that goes on until `end`. `inside` runs a function in its async context, and the work awaits that. */
async function begin(run, cluster, name) {
  const [began, step, gate] = [0, 1, 2].map(() => Promise.withResolvers())
  const done = run(cluster, name, async ({ signal }) => {
    began.resolve(signal)
    // A timer hides from a stack trace who awaits the function, as the hooks of a framework do.
    const call = await Promise.race([step.promise, gate.promise])
    if (call) await new Promise((resolve) => setTimeout(() => resolve(call())))
    await gate.promise
  })
  const signal = await Promise.race([began.promise, done])
  return { signal, inside: step.resolve, end: () => gate.resolve() ?? done }
}

function sendSignal() {
  const remove = onStopSignal(() => undefined)
  // The test runner has listeners, too.
  process.listeners('SIGTERM')[0]('SIGTERM')
  remove()
}

/** The naive model. `works` are those that still run. */
function expected(works, { hasSignal, isLate }) {
  const needed = works.filter(({ kind }) => hasSignal || kind !== 'acquired')
  const mayBeLeft = ({ kind, isCaller }) => isCaller || (isLate && /acquired|web/.test(kind))
  return { hasReturned: needed.every(mayBeLeft), hasEnded: needed.length === 0 }
}

async function play(seed) {
  const [random, cluster] = [createRandom(seed), await testCluster()]
  onTestFinished(() => cluster.close({ drainMs: 0 }))
  const [program, hasSignal] = [await cluster.connect(), seed % 3 > 0]
  const seen = { hasReturned: false, hasEnded: false }
  program.onClosed(() => Object.assign(seen, { hasEnded: true }))
  let works = []
  for (const name of ['a', 'b', 'c']) {
    const kind = random.pick(Object.keys(KINDS))
    works.push({ kind, ...(await begin(random.pick(KINDS[kind]), program, name)) })
  }
  const close = () => program.close().then(() => Object.assign(seen, { hasReturned: true }))
  const caller = works.find(({ kind }) => kind !== 'acquired' && random.chance(1, 4))
  const check = async (isLate) => {
    const wanted = expected(works, { hasSignal, isLate })
    await until(() => seen.hasReturned >= wanted.hasReturned && seen.hasEnded >= wanted.hasEnded)
    await delay(POLLS_MS)
    expect(seen).toEqual(wanted)
    for (const { kind, signal } of wanted.hasEnded ? [] : works) {
      const isAsked = kind !== 'job' && (hasSignal || kind !== 'acquired')
      expect([kind, signal.reason?.code]).toEqual([kind, isAsked ? 'session-closed' : undefined])
    }
  }
  return {
    async start() {
      if (hasSignal) sendSignal()
      if (caller) Object.assign(caller, { isCaller: true }).inside(close)
      else void close()
      const { drain } = NamedLockspace.contextOf(of(program)).manager
      await until(() => drain.hasBegun || drain.isOver)
    },
    async endSome(isLate, all = false) {
      const ending = works.filter(
        ({ isCaller }) => all || ((!isCaller || seen.hasReturned) && random.chance(1, 2)),
      )
      works = works.filter((work) => !ending.includes(work))
      await Promise.all(ending.map((work) => work.end()))
      await check(isLate)
    },
  }
}

test.for(Array.from({ length: 12 }, (_, seed) => seed))('follows its model: %i', async (seed) => {
  const { start, endSome } = await play(seed)
  await start()
  vi.advanceTimersByTime(4_999)
  await endSome(false)
  vi.advanceTimersByTime(1)
  await endSome(true)
  await endSome(true, true)
})

test('sees a signal that only a listener of the program gets, and leaves no listener', async () => {
  const before = process.listeners('SIGINT')
  process.removeAllListeners('SIGINT')
  onTestFinished(() => void before.map((listener) => process.on('SIGINT', listener)))
  await using cluster = await testCluster()
  const lock = await of(cluster).acquire('a')
  expect(process.listenerCount('SIGINT')).toBe(0)
  const counts = []
  const listener = () => counts.push(process.listenerCount('SIGINT'))
  process.on('SIGINT', listener)
  await delay(0)
  process.off('SIGINT', listener)
  listener()
  process.on('SIGINT', listener)
  await delay(0)
  process.emit('SIGINT', 'SIGINT')
  process.off('SIGINT', listener)
  expect(counts).toEqual([0, 1])
  const closing = cluster.close()
  await until(() => lock.signal.aborted)
  expect(lock.held).toBe(true)
  await Promise.all([lock.unlock(), closing])
})

test('two callbacks that both await close do not wait for each other', async () => {
  await using cluster = await testCluster()
  const works = await Promise.all(['a', 'b'].map((name) => begin(KINDS.callback[0], cluster, name)))
  for (const work of works) work.inside(() => cluster.close())
  await expect(Promise.all(works.map((work) => work.end()))).resolves.toHaveLength(2)
})

test.for([...KINDS.callback.slice(0, 3), ...KINDS.acquired, ...KINDS.web].map((run) => [run]))(
  'a job that must finish gets no signal from the locks that it takes (%#)',
  async ([run]) => {
    await using cluster = await testCluster()
    const [{ promise: closed, resolve }, aborted] = [Promise.withResolvers(), []]
    const work = (rest) => async (hold) => {
      await rest()
      await delay(POLLS_MS / 2)
      aborted.push(hold.signal.aborted)
    }
    const later = () => run(cluster, 'c', work(vi.fn()))
    const stop = () => {
      sendSignal()
      resolve()
      return delay(0)
    }
    const closing = closed.then(() => cluster.close())
    await job(
      cluster,
      'a',
      work(() => run(cluster, 'b', work(stop)).then(later)),
    )
    await closing
    expect(aborted).toEqual([false, false, false])
  },
)

test('such a job may wait long for a lock, and drainMs still limits it', async () => {
  await using cluster = await testCluster()
  const [busy, work] = [await cluster.makeBusy('shop', 'b'), await begin(job, cluster, 'a')]
  const inner = vi.fn()
  const program = NamedLockspace.contextOf(of(cluster)).manager
  work.inside(() => of(cluster).request('b', inner))
  await until(() => !program.watcher.all().next().done)
  const closing = cluster.close()
  for (let step = 0; step < 3; step += 1) await delay(POLLS_MS, vi.advanceTimersByTime(5_000))
  busy.release()
  await until(() => inner.mock.calls.length === 1)
  await Promise.all([cluster.close({ drainMs: 0 }), closing])
  expect(work.signal.reason).toMatchObject({ code: 'lock-lost' })
  await work.end()
})
