/** The systems that a client process can use. It loads the library of its own system, and no other. */
import type { Open, SystemName } from './start-client.ts'

const holdfast = () => import('./holdfast.ts')
const embedded = () => import('./embedded.ts')
const redis = () => import('../peers/redis.ts')
const postgres = () => import('../peers/postgres.ts')
const echo = () => import('./echo-client.ts')

export const SYSTEMS: Readonly<Record<SystemName, () => Promise<Open>>> = {
  holdfast: async () => (await holdfast()).openLocks,
  'holdfast-release': async () => (await holdfast()).openReleasing,
  'holdfast-spread': async () => (await holdfast()).openSpread,
  'holdfast-semaphore': async () => (await holdfast()).openSemaphore,
  replica: async () => (await embedded()).openReplica,
  tickets: async () => (await embedded()).openTickets,
  'near-node': async () => (await embedded()).openNearNode,
  'own-node': async () => (await embedded()).openOwnNode,
  redis: async () => (await redis()).openLocks,
  'redis-release': async () => (await redis()).openReleasing,
  'redis-semaphore': async () => (await redis()).openSemaphore,
  advisory: async () => (await postgres()).openLocks,
  'advisory-pool': async () => (await postgres()).openPool,
  'job-table': async () => (await postgres()).openJobTable,
  etcd: async () => (await import('../peers/etcd.ts')).openLocks,
  zookeeper: async () => (await import('../peers/zookeeper.ts')).openLocks,
  mutex: async () => (await import('../peers/mutex.ts')).openMutex,
  bare: async () => (await import('./bare-socket.ts')).openBare,
  echo: async () => (await echo()).openEcho,
  'packed-echo': async () => (await echo()).openPackedEcho,
}
