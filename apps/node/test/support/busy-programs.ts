/** Three nodes, and programs that lock so much that they have links. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'
import { afterEach, beforeEach, expect, onTestFinished, vi } from 'vitest'
import { createNode, type Node } from '../../src/index.ts'
import { patient } from './memory-nodes.ts'

export const token = 'a-token-for-the-clients'
export const nodes: Node[] = []

export async function addNode(name: string, times = patient, clientToken = token): Promise<void> {
  const peers = nodes.map(({ name: node, address }) => ({ node, address }))
  const tokens = { clientToken, peerToken: 'a-token-for-the-nodes' }
  const joining = { peers, join: peers.length > 0, quickStart: true }
  const node = await createNode({ name, listen: { port: 0 }, ...times, ...tokens, ...joining })
  nodes.push(node)
  await using own = await node.connect()
  await own.ready()
}

/** Gives each test three nodes. */
export function useNodes(times = patient): void {
  beforeEach(async () => {
    nodes.length = 0
    for (const name of ['n1', 'n2', 'n3']) await addNode(name, times)
    // A new member gets its share of the names a moment later. A program that asks earlier learns of that only after 5 s.
    await delay(1_000)
  })
  afterEach(async () => {
    vi.restoreAllMocks()
    await Promise.all(nodes.map((node) => node.close()))
  })
}

export const namesOf = (stem: string, length = 30) =>
  Array.from({ length }, (_, at) => `${stem}-${at}`)
export const nodeOf = ({ handle }) => handle.session.split('/')[0]
export const allOf = (items) => Array.fromAsync(items)

export async function pairs(
  cluster: Cluster,
  names: readonly string[],
  options = {},
): Promise<string[]> {
  const used = new Set<string>()
  for (const name of names) {
    await using lock = await cluster.lockspace('s').acquire(name, options)
    used.add(nodeOf(lock))
  }
  return [...used].sort()
}

export async function connectTo(at: number | string, options = {}): Promise<Cluster> {
  const cluster = await connect(nodes[at]?.address ?? at, { token, name: 'busy', ...options })
  onTestFinished(() => cluster.close())
  return cluster
}

/** Returns the open sockets to a node, of those that this thread dials from now on. */
export function watchSockets(): (at: number) => Socket[] {
  const sockets: Socket[] = []
  const onSocket = ({ socket }) => void sockets.push(socket)
  subscribe('net.client.socket', onSocket)
  onTestFinished(() => void unsubscribe('net.client.socket', onSocket))
  return (at) => {
    const port = Number(new URL(nodes[at].address).port)
    return sockets.filter(({ destroyed, remotePort }) => !destroyed && remotePort === port)
  }
}

let rounds = 0
export function nextRound(): number {
  rounds += 1
  return rounds
}

export async function warm(at = 0): Promise<Cluster> {
  const cluster = await connectTo(at)
  const round = () => pairs(cluster, namesOf(`warm-${nextRound()}`))
  await expect.poll(round).toEqual(['n1', 'n2', 'n3'])
  return cluster
}

export const holdAll = (cluster: Cluster, names: readonly string[]) =>
  Promise.all(names.map((name) => cluster.lockspace('s').acquire(name)))
