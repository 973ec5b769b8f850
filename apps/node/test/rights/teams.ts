import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { TIMING_DEFAULT } from '@holdfast/membership'
import { onTestFinished } from 'vitest'
import { createNode, type NodeEvent, type NodeOptions } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

export const tokenOf = (name: string): string => `the-secret-token-of-${name}`
export const user = (name: string, rights = {}) => ({ name, tokens: [tokenOf(name)], ...rights })

export const billing = user('billing', { lock: ['billing', 'billing-*', 'shared'] })
export const payroll = user('payroll', { lock: ['payroll', 'shared', 'billing/x'] })
export const dashboard = user('dashboard', { read: ['*'] })
export const ops = user('ops', { admin: true })

/** A node with an access file. No lease ends while a test may run. */
export async function startTeams(users: object[], options: Partial<NodeOptions> = {}) {
  const accessFile = join(await folderOfTest(), 'access.json')
  const write = (now: object[]) =>
    writeFile(accessFile, JSON.stringify({ users: now }, null, 2), { mode: 0o600 })
  await write(users)
  const events: NodeEvent[] = []
  const node = await createNode({
    name: 'n1',
    listen: { port: 0 },
    quickStart: true,
    clientToken: tokenOf('root'),
    accessFile,
    timing: { ...TIMING_DEFAULT, promiseMs: 3_600_000 },
    limits: { sessionLeaseMs: 3_600_000 },
    onEvent: (event) => events.push(event),
    ...options,
  })
  onTestFinished(() => node.close())
  return {
    node,
    accessFile,
    write,
    events,
    told: (kind: string) => events.filter((event) => event.kind === kind),
    async change(now: object[]) {
      await write(now)
      await node.reloadAccess()
    },
    async as(name: string, more = {}) {
      const all = { token: tokenOf(name), name: `${name}-app`, patienceMs: 0, ...more }
      const cluster = await connect(node.address, all)
      onTestFinished(() => cluster.close())
      return cluster
    },
  }
}

/** Three nodes with the same users. A program dials them in their order. */
export async function startThree(users: object[], options = {}) {
  const common = { peerToken: tokenOf('nodes'), quickStart: true, ...options }
  const first = await startTeams(users, common)
  const peers = [{ node: 'n1', address: first.node.address }]
  const all = [first]
  for (const name of ['n2', 'n3'])
    all.push(await startTeams(users, { ...common, name, peers, join: true }))
  return {
    all,
    change: (now: object[]) => Promise.all(all.map(({ change }) => change(now))),
    async as(name: string, more = {}, nodes = all) {
      const addresses = nodes.map(({ node }) => node.address)
      const cluster = await connect(addresses, { token: tokenOf(name), ...more })
      onTestFinished(() => cluster.close())
      return cluster
    },
  }
}
