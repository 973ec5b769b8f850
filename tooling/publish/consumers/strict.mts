// Compiles under `strict` with `skipLibCheck: false`.
import { connect, type Lock } from '@holdfast/client'
import { fileLocks } from '@holdfast/client/files'
import { semaphore } from '@holdfast/client/recipes'
import { testCluster } from '@holdfast/client/testing'
import { webLocks } from '@holdfast/client/web-locks'
import { createNode } from '@holdfast/node'

export async function takeAll(): Promise<bigint | undefined> {
  const node = await createNode({ name: 'n1', listen: { port: 0 } })
  const cluster = await connect(node.address)
  const space = cluster.lockspace('names')
  const lock: Lock = await space.acquire('name', { mode: 'EX' })
  await semaphore(space, 'places', { slots: 2 }).acquire()
  await webLocks(cluster).request('web-lock', ({ name }) => name)
  await fileLocks(await testCluster()).open('file')
  return lock.token
}
