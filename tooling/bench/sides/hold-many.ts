import type { AcquireOptions, Cluster, Lock } from '@holdfast/client'

/** How many locks each session holds. */
const PER_SESSION = 50_000
const AT_ONCE = 1_000

export function openSessions(many: number, open: () => Promise<Cluster>): Promise<Cluster[]> {
  return Promise.all(Array.from({ length: Math.ceil(many / PER_SESSION) }, open))
}

/** Takes locks on that many names, and spreads them over the sessions. */
export async function holdMany(
  many: number,
  clusters: readonly Cluster[],
  options?: AcquireOptions,
): Promise<Lock[]> {
  const spaces = clusters.map((cluster) => cluster.lockspace('bench'))
  const locks: Lock[] = []
  while (locks.length < many) {
    const space = spaces[Math.floor(locks.length / PER_SESSION)]
    if (space === undefined) throw new Error('there are too few sessions')
    const names = Array.from({ length: AT_ONCE }, (_, number) => `order/${locks.length + number}`)
    for (const lock of await Promise.all(names.map((name) => space.acquire(name, options))))
      locks.push(lock)
  }
  return locks
}
