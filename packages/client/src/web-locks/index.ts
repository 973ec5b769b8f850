/**
 * The `LockManager` of the Web Locks API (https://w3c.github.io/web-locks/), for a whole cluster. A program
 * that uses `navigator.locks` only has to swap that object.
 *
 *     const locks = webLocks(await connect('ws://127.0.0.1:7400'))
 *     await locks.request('invoices', async (lock) => bill(lock.token))
 *
 * In a browser a page dies together with its locks, but here a program keeps running when its session is
 * lost. So a `Lock` has two more fields than in the specification: `signal` and `token`.
 */

import { sharedValue } from '../base/copies.ts'
import { type Name, nameOf } from '../base/name.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { ClusterLocks } from './cluster-locks.ts'
import type { LockManager } from './web-locks-api.ts'

export type { LockMode, LockOptions } from './arguments.ts'
export type {
  Lock,
  LockInfo,
  LockManager,
  LockManagerSnapshot,
} from './web-locks-api.ts'

/** One program always gets the same object, so that its requests are sent in one order. */
const managers = sharedValue('webLocks', new WeakMap<Cluster, Map<string, ClusterLocks>>())

/** The web locks of one lockspace, shared by all programs that name it. Throws `TypeError` for a wrong name. */
export function webLocks(cluster: Cluster, lockspace: Name = 'web-locks'): LockManager {
  const name = nameOf(lockspace)
  const spaces = managers.get(cluster) ?? new Map<string, ClusterLocks>()
  const locks = spaces.get(name) ?? new ClusterLocks(cluster, lockspace)
  managers.set(cluster, spaces.set(name, locks))
  return locks as LockManager
}
