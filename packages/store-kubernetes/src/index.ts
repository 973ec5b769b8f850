/** Keeps the record of a cluster in a Secret of Kubernetes. */
import { type Store, StoreSetupError } from '@holdfast/store'
import { portable } from '@holdfast/store/internal'
import { ATTEMPTS_MAX, contentionError } from './errors.ts'
import { dataOf, recordIn } from './records.ts'
import { SecretClient } from './secret-client.ts'
import { type KubernetesOptions, settingsOf } from './settings.ts'
import { TicketTable } from './ticket-table.ts'

export type { KubernetesOptions } from './settings.ts'

/** The API server has etcd keep up to ten minutes of writes. That is 301 MiB, of a default quota of 2 GiB. */
const WRITE_LIMIT = { bytesPerSecond: 512 * 1_024, burstBytes: 1_024 * 1_024 }

const isTableName = (name: string): boolean => name.endsWith('.tickets')

/**
 * A store in a Secret, by default `holdfast` in the pod's namespace. It takes options, or a URL such as
 * `kubernetes:SECRET`. Tickets and markers are in a second Secret, `SECRET.tickets`.
 * Throws `StoreSetupError`, as it does outside a pod.
 */
export function kubernetes(options: KubernetesOptions | string = {}): Store {
  const settings = settingsOf(options)
  const client = new SecretClient(settings)
  const urgentWrites = new Set<Promise<boolean>>()
  // All keys share the Secret's version, so a series of ticket writes could win against each attempt of a keepalive.
  const table = new TicketTable(settings, client, () => Promise.allSettled(urgentWrites))
  const swap: Store['swap'] = async (cluster, expected, next, signal) => {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      // No version is kept between calls, because versions repeat after a restore of etcd.
      const secret = await client.getOrCreate(signal)
      if (next.timeline !== undefined && next.timeline !== secret.metadata.uid) return false
      const stamp = recordIn(secret, cluster)?.stamp
      // If a proxy repeats a write, that write conflicts with itself.
      if (stamp !== expected) return attempt > 0 && stamp === next.stamp
      // A conflict may come from a label or another key, so only the stamp decides.
      if (await client.patch(secret, dataOf(cluster, next), signal)) return true
    }
    throw contentionError()
  }
  const store: Store = {
    // Without the server: the pods of one cluster may know it by different addresses.
    description: `kubernetes:${settings.namespace}/${settings.secret}`,
    host: new URL(settings.server).hostname.replace(/^\[|\]$/g, ''),
    async check(cluster, signal) {
      const secret = await client.getOrCreate(signal)
      if (secret.immutable || secret.type !== 'Opaque') {
        const kind = secret.immutable ? 'immutable' : `of type ${secret.type}`
        throw new StoreSetupError(`the Secret is ${kind}: name another one`)
      }
      recordIn(secret, cluster)
      // This changes nothing, but needs the permission to write.
      await client.patch(secret, undefined, signal)
    },
    read: async (cluster, signal) =>
      isTableName(cluster)
        ? await table.read(cluster, signal)
        : recordIn(await client.get(signal), cluster),
    // A Secret that is recreated, perhaps from a backup, has a new UID.
    timeline: async (signal) => ({ id: (await client.getOrCreate(signal)).metadata.uid }),
    async swap(cluster, expected, next, signal) {
      if (isTableName(cluster)) return await table.swap(cluster, expected, next, signal)
      const write = swap(cluster, expected, next, signal)
      urgentWrites.add(write)
      return await write.finally(() => urgentWrites.delete(write))
    },
    writeLimit: WRITE_LIMIT,
    async close() {
      client.close()
      table.close()
    },
  }
  const spec = { kind: 'kubernetes', settings } as const
  return portable(store, { spec: async () => spec, exitSpec: () => spec })
}
