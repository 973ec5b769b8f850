import type { LockManager } from 'node:worker_threads'
import type { Cluster } from 'holdfast'
import { webLocks } from 'holdfast/web-locks'

/** Where the balance is. All machines read and write it. */
export interface Account {
  read(): Promise<number>
  write(balance: number): Promise<void>
}

/** This code was written for `navigator.locks`. */
async function deposit(locks: LockManager, account: Account, amount: number): Promise<number> {
  return locks.request('balance', async () => {
    const balance = (await account.read()) + amount
    await account.write(balance)
    return balance
  })
}

/** The same for a whole cluster. */
export function depositInCluster(
  cluster: Cluster,
  account: Account,
  amount: number,
): Promise<number> {
  return deposit(webLocks(cluster), account, amount)
}
