import {
  type Cluster,
  type Lock,
  type Lockspace,
  LockTimeoutError,
  OrphanNotFoundError,
  SessionClosedError,
} from 'holdfast'

/** Does a job that only one program may do. Also finishes a job that a dead program has begun. */
export async function takeOver(
  cluster: Cluster,
  job: (isContinued: boolean, lock: Lock) => Promise<void>,
): Promise<void> {
  await using jobs = await cluster.openLockspace('jobs', {
    attributes: { deadlockMs: 0 },
    onRecovery: ({ phase, lost }) => console.error(`${phase}, without ${lost.join(' ')}`),
  })
  const [isContinued, mine] = await takeOrContinue(jobs)
  await using lock = mine
  await job(isContinued, lock)
}

async function takeOrContinue(jobs: Lockspace): Promise<readonly [boolean, Lock]> {
  for (;;) {
    try {
      return [true, await jobs.acquireOrphan('nightly')]
    } catch (error) {
      if (!OrphanNotFoundError.is(error)) throw error
    }
    try {
      return [false, await jobs.acquire('nightly', { persistent: true, timeoutMs: 1_000 })]
    } catch (error) {
      // The session has ended, and the request may have left an orphan.
      if (SessionClosedError.is(error) && error.isInDoubt) continue
      // Another program has the lock. If that program dies, it leaves an orphan, which a waiting request is
      // never granted.
      if (!LockTimeoutError.is(error)) throw error
    }
  }
}
