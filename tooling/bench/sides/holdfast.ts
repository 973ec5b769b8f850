/** Holdfast's ways to lock through `connect`. */
import { type AcquireOptions, type Cluster, connect, type Lockspace } from '@holdfast/client'
import { semaphore } from '@holdfast/client/recipes'
import { SLOTS, type Use } from '../measure/lanes.ts'
import type { BenchChild } from './start-child.ts'
import type { ClientSpec } from './start-client.ts'
import { CLIENT_TOKEN } from './tokens.ts'

export function unlocking(space: Lockspace, options?: AcquireOptions): Use {
  return async (key, job) => {
    const lock = await space.acquire(`lane/${key}`, options)
    if (job !== undefined) await job()
    await lock.unlock()
  }
}

/** Connects to the node whose address the child process reports. */
export async function connectTo(node: BenchChild): Promise<Cluster> {
  return connect(await node.receive(), { token: CLIENT_TOKEN })
}

async function spaceAt(address: string, { follow = true }: ClientSpec): Promise<Lockspace> {
  const cluster = await connect(address, { token: CLIENT_TOKEN, patienceMs: 60_000, follow })
  return cluster.lockspace('bench')
}

export async function openLocks(address: string, spec: ClientSpec): Promise<Use> {
  return unlocking(await spaceAt(address, spec), spec.options)
}

/** Does not wait for the answer to the unlock. */
export async function openReleasing(address: string, spec: ClientSpec): Promise<Use> {
  const space = await spaceAt(address, spec)
  return async (key) => (await space.acquire(`lane/${key}`)).release()
}

/** One program at each node. They take turns at each name. */
export async function openSpread(_: string, spec: ClientSpec): Promise<Use> {
  const uses = await Promise.all(spec.addresses.map((one) => openLocks(String(one), spec)))
  const turns: number[] = []
  return (key) => {
    turns[key] = ((turns[key] ?? key) + 1) % uses.length
    return (uses[turns[key]] as Use)(key)
  }
}

export async function openSemaphore(address: string, spec: ClientSpec): Promise<Use> {
  const space = await spaceAt(address, spec)
  return (_, job) =>
    semaphore(space, 'jobs', { slots: SLOTS }).request(async () => void (await job?.()))
}
