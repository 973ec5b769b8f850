/** A new cluster of daemons with default settings, and the programs of an ordinary user. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { Database, SERVERS, STORE_URL } from '../failover/database.ts'
import { waitUntil } from '../failover/wait.ts'
import { isWhole } from '../faults/testbed.ts'
import { addHost, addressOf, LOOPBACK } from '../network/hosts.ts'
import type { Port } from '../network/switch.ts'
import { type Certificate, makeCertificate } from '../processes/certificate.ts'
import { LOOPBACK_URL, type Member, NodeSet, peerUrlOf } from '../processes/node-set.ts'
import type { ClusterName } from '../run/args.ts'
import { LANGUAGES, NODE } from './languages.ts'
import type { Server, Service } from './service.ts'

const CONTENDER = [...NODE, join(import.meta.dirname, 'programs/contender.ts')]

export interface Daemons {
  readonly nodeSet: NodeSet
  readonly certificate: Certificate
  stop(): Promise<void>
}

/** Starts the database, if the cluster has one. `heal` starts the daemons. */
export async function provisionDaemons(
  name: ClusterName,
  base: Port,
  folder: string,
  flags: readonly string[] = [],
): Promise<Daemons> {
  const ports = (name === 'single' ? [1] : [1, 2, 3]).map((index) => base + index)
  const addresses = ports.flatMap((port) => [addressOf(port, 'peers'), addressOf(port, 'clients')])
  const certificate = await makeCertificate(folder, [LOOPBACK, ...addresses])
  const database = name === 'postgres' ? await startDatabase(folder) : undefined
  const nodeSet = new NodeSet(folder, certificate, { base, flags, store: database && STORE_URL })
  for (const _ of ports) await nodeSet.provision({ joins: false })
  return {
    nodeSet,
    certificate,
    async stop() {
      await Promise.all(nodeSet.members.map((member) => nodeSet.end(member, 'SIGKILL')))
      await database?.stop()
    },
  }
}

export async function startHoldfast(
  name: ClusterName,
  base: Port,
  folder: string,
  flags: readonly string[],
): Promise<Service> {
  const { nodeSet, certificate, stop } = await provisionDaemons(name, base, folder, flags)
  const environmentOf = (kind: string, servers: readonly Server[]): NodeJS.ProcessEnv => {
    if (kind === 'embedded')
      return { NEMESIS_STORE: STORE_URL, TMPDIR: mkdtempSync(join(folder, 'tmp-')) }
    const urls = servers.map(peerUrlOf)
    return {
      HOLDFAST_ADDRESS: (kind === 'local' ? urls.with(0, LOOPBACK_URL) : urls).join(),
      HOLDFAST_ACCESS_TOKEN: nodeSet.userToken,
      HOLDFAST_TLS_CA: certificate.cert,
    }
  }
  return {
    name,
    base,
    heal: () => heal(nodeSet),
    holder(kind, lock, servers) {
      const env = environmentOf(kind, servers)
      const foreign = LANGUAGES[kind]
      if (foreign !== undefined) return { argv: [...foreign, lock], env }
      const input = kind === 'busy' ? `busy ${lock} ${servers.length}` : `hold ${lock}`
      return { argv: CONTENDER, env, input }
    },
    rival: (servers, isEmbedded) => ({
      argv: CONTENDER,
      env: environmentOf(isEmbedded ? 'embedded' : 'remote', servers),
    }),
    stop,
  }
}

async function startDatabase(folder: string): Promise<Database> {
  await addHost('primary', SERVERS.primary)
  const database = new Database(folder)
  await database.startPrimary()
  return database
}

export async function heal(nodeSet: NodeSet): Promise<readonly Server[]> {
  const { members } = nodeSet
  for (const member of members) if (member.daemon?.isGone() ?? true) await nodeSet.start(member)
  await waitUntil('the cluster is whole', () => isWhole(nodeSet))
  const leader = (await nodeSet.ask(members[0] as Member))?.leader
  return members
    .toSorted((one, other) => Number(other.name === leader) - Number(one.name === leader))
    .map(({ port, daemon }) => ({ port, signal: (signal) => daemon?.signal(signal) }))
}
