// Compiles under `strict` with `skipLibCheck: false`.
import { connect, type Lock, type AcquireOptions, type LockBody, type Lockspace, type Name } from '@holdfast/client'
import { fileLocks } from '@holdfast/client/files'
import { type LockedCache, type Semaphore, semaphore } from '@holdfast/client/recipes'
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
  await semaphore(space, 'places', { slots: 2 }).request({ weight: 2 }, (slot) => slot.name)
  await space.request('name', (held): bigint => held.token)
  await space.request('name', { timeoutMs: 5 }, (held): bigint => held.token)
  // @ts-expect-error A reader has no token.
  await space.request('name', { mode: 'PR' }, (held): bigint => held.token)
  return lock.token
}

export async function readOnly(cache: LockedCache<{ n: number; list: number[]; map: Map<string, { at: Date }>; any: unknown }>): Promise<Date | undefined> {
  const value = await cache.read((all) => all)
  // @ts-expect-error A read cannot change the value.
  value.n = 1
  // @ts-expect-error Nor a list in it.
  value.list.push(1)
  // @ts-expect-error Nor a map.
  value.map.clear()
  // @ts-expect-error Nor what is in that.
  for (const item of value.map.values()) item.at = new Date()
  await cache.write(({ list }) => list.push(1))
  return value.map.get('a')?.at
}

// Stubs as a test for 0.2.0 may have them.
declare const fake: Lock
declare function request<Result>(name: Name, body: LockBody<Result>): Promise<Result>
declare function request<Result>(name: Name, options: AcquireOptions, body: LockBody<Result>): Promise<Result>
export const space: Pick<Lockspace, 'request'> = { request }
export const slots: Pick<Semaphore, 'request'> = { request: async (body) => await body(fake) }
