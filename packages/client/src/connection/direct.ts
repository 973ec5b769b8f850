/**
 * Finds a member's address for a link. A program behind a load balancer, proxy or tunnel has none.
 */
import type { NodeName } from '@holdfast/primitives'
import type { NodeStatus } from '@holdfast/session/internal'
import { isLocalAddress } from './addresses.ts'
import { createPortOpener, type Dial, type DialOptions } from './dial.ts'
import type { DialLink } from './driver.ts'
import { addressFor, isSameEndpoint, textOfAddress } from './member-addresses.ts'

/** `follows`: whether discovered addresses may be used. */
export function createLinkDial(
  given: readonly string[],
  options: DialOptions,
  follows: boolean,
  dial: Dial,
): DialLink {
  return async (node, status, signal) => {
    const find = options.transport === undefined ? directAddress : customAddress
    const address = find(given, status, node, follows)
    if (address === undefined) throw new Error(`the program has no direct address of ${node}`)
    const openPort = createPortOpener([address], { ...options, patienceMs: 0 }, dial)
    return await openPort(signal)
  }
}

/** Only the adapter knows what its addresses mean, so they are compared as texts. */
function customAddress(
  given: readonly string[],
  { members }: NodeStatus,
  node: NodeName,
  follows: boolean,
): string | undefined {
  const target = members.find((one) => one.node === node)?.address ?? ''
  const mayFollow = follows && members.some(({ address }) => given.includes(address))
  return target !== '' && (mayFollow || given.includes(target)) ? target : undefined
}

function directAddress(
  given: readonly string[],
  status: NodeStatus,
  node: NodeName,
  follows: boolean,
): string | undefined {
  const urls = given.flatMap((address) => URL.parse(address) ?? [])
  const givenFor = (member: NodeName): URL | undefined =>
    urls.find((url) => {
      const announced = addressFor(url, status, member)
      return announced !== undefined && isSameEndpoint(announced, url)
    })
  const own = givenFor(status.node) ?? status.members.map((one) => givenFor(one.node)).find(Boolean)
  if (own === undefined) return undefined
  const target = givenFor(node) ?? (follows ? addressFor(own, status, node) : undefined)
  // Only a local node frees a killed program's locks at once, so a program on a local node uses only local
  // nodes.
  if (target === undefined || isLocalAddress(target) !== isLocalAddress(own)) return undefined
  // A node accepts both protocols on one port.
  const isAlike = isSecure(target) === isSecure(own) && !urls.includes(target)
  return textOfAddress(target, isAlike ? own.protocol : target.protocol)
}

function isSecure({ protocol }: URL): boolean {
  return protocol === 'wss:' || protocol === 'tls:'
}
