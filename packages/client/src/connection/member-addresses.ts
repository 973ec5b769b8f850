/** Reads the addresses that the members announce, for a client. */
import type { NodeName } from '@holdfast/primitives'
import type { NodeStatus } from '@holdfast/session/internal'
import { isLocalAddress } from './addresses.ts'

/**
 * A member's address for a client that was configured with `own`. Nodes on a store without user-supplied
 * certificates announce addresses that require their shared secret, but also accept clients on loopback at
 * the same port. A member is local if it has the same host as this program's node.
 */
export function addressFor(own: URL, status: NodeStatus, member: NodeName): URL | undefined {
  const announcedBy = (name: NodeName): URL | undefined =>
    URL.parse(status.members.find(({ node }) => node === name)?.address ?? '') ?? undefined
  const [url, home] = [announcedBy(member), announcedBy(status.node)]
  const isPlain = isLocalAddress(own) && /^(ws|tcp):$/.test(own.protocol)
  const needsSecret = home?.protocol === 'wss:' && home.port === own.port
  if (status.store === undefined || !isPlain || !needsSecret) return url
  const runsHere = url?.hostname === home.hostname
  return runsHere ? new URL(`${own.protocol}//127.0.0.1:${url.port}`) : undefined
}

/**
 * The loopback address equivalent to a node's Unix socket, for a program that shares the node's network.
 * `undefined` when the node announces no port that can be dialed on loopback.
 */
export function loopbackOfSocket(status: NodeStatus): string | undefined {
  const home = URL.parse(status.members.find(({ node }) => node === status.node)?.address ?? '')
  if (home === null) return undefined
  if (status.store !== undefined && home.protocol === 'wss:') return `tcp://127.0.0.1:${home.port}`
  return isLocalAddress(home) ? textOfAddress(home) : undefined
}

export function isSameEndpoint(url: URL, own: URL): boolean {
  const isNamed = own.hostname === 'localhost' || url.hostname === 'localhost'
  const isByName = isNamed && isLocalAddress(own) && isLocalAddress(url) && url.port === own.port
  return pathOf(url) === pathOf(own) && (url.host === own.host || isByName)
}

export function textOfAddress(url: URL, protocol: string = url.protocol): string {
  return `${protocol}${url.host && '//'}${url.host}${pathOf(url)}`
}

function pathOf({ pathname }: URL): string {
  return pathname === '/' ? '' : pathname
}
