import { knownOptions, optionNames } from '@holdfast/primitives/internal'
import { setImmediate } from '@holdfast/transport/timers'
import { textOfResource } from '../base/errors.ts'
import { type Name, resourceOf } from '../base/name.ts'
import { useTimeoutClock } from '../base/waiting.ts'
import { type CloseOptions, type Cluster, createCluster } from '../cluster/cluster.ts'
import type { Lock } from '../lock/lock.ts'
import { lockOptions, OF_ACQUIRE } from '../lock/option-names.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { NamedLockspace } from '../lockspace/lockspace.ts'
import type { ClusterOptions } from '../session/cluster-options.ts'
import { TestNode } from './test-node.ts'
import { waitAsProgram } from './timeouts.ts'

/**
 * A `Cluster` for the code under test, with ways to inject contention and lock loss. `close` disconnects all
 * its programs.
 */
export interface TestCluster extends Cluster {
  /**
   * Lets another program hold the name, by default in EX. Unlock the result to end that. Rejects with `LockDeniedError` when a
   * conflicting lock is in use. A lock that a program only keeps is given back.
   */
  makeBusy(lockspace: Name, name: Name, options?: BusyOptions): Promise<Lock>
  /**
   * Takes the name from all programs that hold it. Resolves when their signals have aborted, and others can have the name.
   * Rejects when no program holds it.
   */
  makeLost(lockspace: Name, name: Name): Promise<void>
  /** Connects a further program to the same locks. */
  connect(options?: TestProgramOptions): Promise<Cluster>
}

/** What the other program holds. */
export interface BusyOptions extends Pick<AcquireOptions, 'mode' | 'range' | 'label'> {}

/** The options of a program in a test. */
export interface TestProgramOptions
  extends Pick<ClusterOptions, 'name' | 'onCallbackError' | 'detectDeadlocks' | 'trackWork'> {}

const RIVAL = { name: 'another program' }
const OF_PROGRAM = optionNames('name onCallbackError detectDeadlocks trackWork')

/**
 * Starts a lock manager in this process, without a port or a file. Until its `close`, each `timeoutMs` of this process follows the
 * global timers, so fake timers advance it. Its fencing tokens are above those of all earlier clusters for tests.
 */
export async function testCluster(options: TestProgramOptions = {}): Promise<TestCluster> {
  const node = new TestNode()
  const programs: Cluster[] = []
  const closers: Cluster['close'][] = []
  const connect = async (given: TestProgramOptions = {}): Promise<Cluster> => {
    const clock = { now: () => 0, jumps: () => 0 }
    const program = await createCluster({
      ...knownOptions(given, OF_PROGRAM, 'testCluster'),
      clock,
      openPort: async () => node.openPort(),
    })
    programs.push(program)
    if (given !== RIVAL) closers.push(program.close.bind(program))
    return program
  }
  const cluster = await connect(options)
  const rival = await connect(RIVAL)
  const clocks = [useTimeoutClock({ now: () => globalThis.performance.now(), wait: waitAsProgram })]
  return Object.assign(cluster, {
    connect,
    async makeBusy(space: Name, name: Name, wanted: BusyOptions = {}): Promise<Lock> {
      const free = await rival.lockspace(space).tryAcquire(name, wanted)
      if (free !== undefined) return free
      // The attempt has asked the programs to release their kept locks. After one more round trip, each has
      // done so.
      await Promise.allSettled(programs.map((program) => program.status()))
      return await rival
        .lockspace(space)
        .acquire(name, { ...lockOptions(wanted, OF_ACQUIRE), noQueue: true })
    },
    makeLost: (space: Name, name: Name) => takeAway(node, programs, rival, { space, name }),
    async close(how?: CloseOptions): Promise<void> {
      await Promise.all(closers.map((close) => close(how)))
      // The locks of `makeBusy` are no work to wait for.
      await rival.close()
      clocks.pop()?.()
    },
  })
}

async function takeAway(
  node: TestNode,
  programs: readonly Cluster[],
  asker: Cluster,
  resource: { readonly space: Name; readonly name: Name },
): Promise<void> {
  const held = new Map<string, number[]>()
  for await (const { session, lock, granted, orphan } of asker.locks({ filter: { resource } })) {
    if (granted === undefined || orphan === true) continue
    if (held.get(session)?.push(lock) === undefined) held.set(session, [lock])
  }
  if (held.size === 0) {
    throw new Error(
      `no program holds ${textOfResource(resourceOf(resource))}: await its grant first`,
    )
  }
  for (const [session, locks] of held) node.revoke(Number(session), locks)
  await new Promise((resolve) => setImmediate(resolve))
  // As after the expiry of a lease, the next holder does not wait for the work.
  for (const [session, locks] of held) node.free(Number(session), locks)
  for (const program of programs) {
    const own = NamedLockspace.contextOf(program.lockspace(resource.space))?.manager.present
    for (const lock of held.get(`${own?.opened.session.split('/').at(-1)}`) ?? [])
      own?.onUnused(lock)
  }
}
