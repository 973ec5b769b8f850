import { hasEtcd, startEtcd as startMember } from '@holdfast/servers'
import { Etcd3 } from 'etcd3'
import type { Use } from '../measure/lanes.ts'
import { NotMeasured } from '../measure/row.ts'
import { endingBy, type Server, serve } from './server.ts'

const LEASE_SECONDS = 30

export function startEtcd(): Promise<Server> {
  if (!hasEtcd) throw new NotMeasured('etcd is not installed')
  const options = { flags: ['--log-level=fatal'], wrapper: endingBy('KILL') }
  return serve((cwd, port) => startMember({ ...options, cwd, url: `http://127.0.0.1:${port}` }))
}

/** Puts a key that does not exist yet, under the lease of the client, and then deletes it. */
export async function openLocks(port: string): Promise<Use> {
  const client = new Etcd3({ hosts: `http://127.0.0.1:${port}` })
  const lease = await client.lease(LEASE_SECONDS).grant()
  return async (lane) => {
    const key = `lane/${lane}`
    const put = client.put(key).value('mine').lease(lease)
    const { succeeded } = await client.if(key, 'Create', '==', 0).then(put).commit()
    if (!succeeded) throw new Error('not free')
    await client.delete().key(key).exec()
  }
}
