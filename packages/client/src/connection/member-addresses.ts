/** Reads the addresses that the members announce, for a client. */
import type { NodeName } from '@holdfast/primitives'
import type { NodeStatus } from '@holdfast/session'
import { isHere } from './addresses.ts'

/**
 * The address of a member for a client that was given `own`. Nodes on a store without the user's certificates announce
 * addresses that need their secret. Each takes clients on loopback, at the same port. Those with the host of this program's node run here.
 */
export function addressFor(own: URL, status: NodeStatus, member: NodeName): URL | undefined {
  const announcedBy = (name: NodeName): URL | undefined =>
    URL.parse(status.members.find(({ node }) => node === name)?.address ?? '') ?? undefined
  const [url, home] = [announcedBy(member), announcedBy(status.node)]
  const isPlain = isHere(own) && /^(ws|tcp):$/.test(own.protocol)
  const needsSecret = home?.protocol === 'wss:' && home.port === own.port
  if (status.store === undefined || !isPlain || !needsSecret) return url
  const runsHere = url?.hostname === home.hostname
  return runsHere ? new URL(`${own.protocol}//127.0.0.1:${url.port}`) : undefined
}

/**
 * What a Unix socket stands for: the port of its node, for a program on the same network as that node. `undefined` when the node
 * announces no port that such a program could dial on loopback.
 */
export function loopbackOfSocket(status: NodeStatus): string | undefined {
  const home = URL.parse(status.members.find(({ node }) => node === status.node)?.address ?? '')
  if (home === null) return undefined
  if (status.store !== undefined && home.protocol === 'wss:') return `tcp://127.0.0.1:${home.port}`
  return isHere(home) ? textOfAddress(home) : undefined
}

export function isSamePlace(url: URL, own: URL): boolean {
  const isNamed = own.hostname === 'localhost' || url.hostname === 'localhost'
  const isByName = isNamed && isHere(own) && isHere(url) && url.port === own.port
  return pathOf(url) === pathOf(own) && (url.host === own.host || isByName)
}

export function textOfAddress(url: URL, protocol: string = url.protocol): string {
  return `${protocol}${url.host && '//'}${url.host}${pathOf(url)}`
}

function pathOf({ pathname }: URL): string {
  return pathname === '/' ? '' : pathname
}
