import type { Random } from '@holdfast/primitives/internal'
import { addressOf, cabling, createUnderlay, joinNetwork, LOOPBACK } from '../network/hosts.ts'
import { openSwitch, type Switch } from '../network/switch.ts'
import { makeCertificate } from '../processes/certificate.ts'
import { NodeSet } from '../processes/node-set.ts'

/** The port of this process at the switch. */
const OWN_PORT = 250
/** Nodes get the ports up to this one. Each new node and each move uses one more port. */
const NODE_PORTS_MAX = 100

export interface StartedCluster {
  readonly nodeSet: NodeSet
  readonly network: Switch
  /** The file of the certificate that all nodes present. */
  readonly certificate: string
}

/** Builds the network and starts the initial voters. Does not wait for their first view. */
export async function startCluster(
  folder: string,
  nodes: number,
  random: Random,
): Promise<StartedCluster> {
  await createUnderlay()
  const network = await openSwitch(cabling, random.fork('network'))
  await joinNetwork(OWN_PORT)
  const ports = Array.from({ length: NODE_PORTS_MAX }, (_, index) => index + 1)
  const addresses = ports.flatMap((port) => [addressOf(port, 'peers'), addressOf(port, 'clients')])
  const certificate = await makeCertificate(folder, [LOOPBACK, ...addresses])
  const nodeSet = new NodeSet(folder, certificate)
  for (let count = 0; count < nodes; count += 1) await nodeSet.provision({ joins: false })
  for (const member of nodeSet.members) await nodeSet.start(member)
  return { nodeSet, network, certificate: certificate.cert }
}
