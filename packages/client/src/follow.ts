/** Finds other nodes for a program whose only node leaves. */
import type { NodeStatus } from '@holdfast/session'
import { isLoopback } from '@holdfast/transport-ws'
import { createPortOpener, type DialOptions } from './dial.ts'

/**
 * The addresses of the other members, for a program that was given only this one. Through a tunnel, the loopback
 * addresses of the members would lead to other processes. So they count only if the given address is one of them.
 */
export function otherAddresses(given: string, { members }: NodeStatus): readonly string[] {
  const own = new URL(given)
  const all = members.flatMap(({ address }) => URL.parse(address) ?? [])
  const isHere = ({ hostname }: URL): boolean => isLoopback(hostname)
  const isOwn = (url: URL): boolean =>
    url.host === own.host || (own.hostname === 'localhost' && isHere(url) && url.port === own.port)
  const isLocal = isHere(own) && all.some(isOwn)
  return all.filter((url) => !isOwn(url) && (isLocal || !isHere(url))).map(({ origin }) => origin)
}

/**
 * Resolves with the address when a node there accepts this program. Behind a load balancer none may answer. The
 * search for a session must not dial such an address, because that would use up the time in which the node leaves.
 */
export async function tryOut(
  address: string,
  options: DialOptions,
  signal: AbortSignal,
): Promise<string> {
  const port = await createPortOpener([address], { ...options, patienceMs: 0 })(signal)
  port.close('the address was only tried out')
  return address
}
