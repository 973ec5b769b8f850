import { randomUUID } from 'node:crypto'
import { type Cluster, LockDeadlockError } from 'holdfast'

/** Runs `move` under the locks of both accounts. Any number of programs may name two accounts in any order. */
export async function transfer(
  cluster: Cluster,
  accounts: readonly [string, string],
  move: () => Promise<void>,
): Promise<void> {
  for (;;) {
    // All locks of this transfer have one owner, so they do not conflict with each other.
    const locks = cluster.lockspace('accounts').as(randomUUID())
    try {
      await using _from = await locks.acquire(accounts[0], { timeoutMs: 10_000 })
      await using _to = await locks.acquire(accounts[1], { timeoutMs: 10_000 })
      await move()
      return
    } catch (error) {
      // This transfer has given its locks up, so the other one goes on.
      if (!LockDeadlockError.is(error)) throw error
    }
  }
}
