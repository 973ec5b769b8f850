import type { Port } from '../network/switch.ts'
import { hostOf, LOOPBACK_URL, type Member, peerUrlOf, urlOf } from '../processes/node-set.ts'

/**
 * Where a client runs. `node` is an index among the members; a negative one counts from the end. A local
 * client runs on that node's host. A remote client has its own host, and dials that node first. A direct
 * client uses the nodes' advertised addresses, so it opens links.
 */
export type Placement =
  | { readonly kind: 'local'; readonly node: number }
  | {
      readonly kind: 'remote'
      readonly node: number
      readonly port: Port
      readonly isDirect?: true
    }

/**
 * Two clients share a machine, so that one can wait there for a lock of the other. Each of five nodes has a client.
 * The hosts of remote clients have higher ports than those of nodes.
 */
export const placements: readonly Placement[] = [
  { kind: 'local', node: 0 },
  { kind: 'local', node: 0 },
  { kind: 'local', node: 1 },
  { kind: 'remote', node: -1, port: 101 },
  { kind: 'remote', node: -2, port: 102, isDirect: true },
  { kind: 'remote', node: -3, port: 103, isDirect: true },
]

export interface ClientLocation {
  readonly host: string
  readonly addresses: readonly string[]
  readonly home?: string
}

/** A local client knows its own node only by loopback. */
export function locationOf(placement: Placement, members: readonly Member[]): ClientLocation {
  const [first, ...rest] = [...members.slice(placement.node), ...members.slice(0, placement.node)]
  if (first === undefined) throw new Error('the cluster has no nodes')
  if (placement.kind === 'remote') {
    const addresses = [first, ...rest].map(placement.isDirect ? peerUrlOf : urlOf)
    return { host: hostOf(placement.port), addresses }
  }
  const others = rest.map(urlOf)
  return { host: hostOf(first.port), addresses: [LOOPBACK_URL, ...others], home: first.name }
}
