import { Etcd3 } from 'etcd3'
import { type BaselineLocks, findProgram, type Server, startServer } from './server.ts'

const LEASE_SECONDS = 30

export function startEtcd(): Promise<Server> {
  const program = findProgram('etcd')
  return startServer({
    program,
    args: (port, folder) => [
      ...['--data-dir', folder, '--log-level', 'fatal'],
      ...['--listen-client-urls', `http://127.0.0.1:${port}`],
      ...['--advertise-client-urls', `http://127.0.0.1:${port}`],
      // No other etcd dials this port, so any free one will do.
      ...['--listen-peer-urls', 'http://127.0.0.1:0'],
    ],
  })
}

/** Puts a key that does not exist yet, under the lease of the client, and then deletes it. */
export async function openEtcdLocks(port: number): Promise<BaselineLocks> {
  const client = new Etcd3({ hosts: `http://127.0.0.1:${port}` })
  const lease = await client.lease(LEASE_SECONDS).grant()
  return {
    async pair(lane) {
      const key = `lane/${lane}`
      const put = client.put(key).value('mine').lease(lease)
      const { succeeded } = await client.if(key, 'Create', '==', 0).then(put).commit()
      if (!succeeded) throw new Error('not free')
      await client.delete().key(key).exec()
    },
    [Symbol.dispose]: () => client.close(),
  }
}
