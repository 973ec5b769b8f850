/** Finds other nodes for a program whose only node leaves. */
import { connect } from 'node:net'
import type { Millis } from '@holdfast/primitives'
import type { NodeStatus } from '@holdfast/session'
import { waitByTimer } from '@holdfast/transport'
import { isLoopback } from '@holdfast/transport-ws'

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

/** A round trip of the timing `wan` fits into this time, in ms. */
const PROBE_MS_MAX = 600

/**
 * The addresses that take a connection soon. Behind a load balancer none may answer, and dials to them would use up
 * the time in which the node leaves.
 */
export async function reachable(
  addresses: readonly string[],
  leavesInMs: Millis,
): Promise<readonly string[]> {
  const withinMs = Math.min(PROBE_MS_MAX, leavesInMs / 4)
  const answers = await Promise.all(addresses.map((address) => probe(new URL(address), withinMs)))
  return addresses.filter((_, at) => answers[at])
}

function probe({ hostname, port, protocol }: URL, withinMs: Millis): Promise<boolean> {
  const usualPort = protocol === 'wss:' ? 443 : 80
  const socket = connect(Number(port) || usualPort, hostname.replace(/[[\]]/g, ''))
  return new Promise((resolve) => {
    const end = (isOpen: boolean): void => {
      stop()
      socket.destroy()
      resolve(isOpen)
    }
    const stop = waitByTimer(withinMs, () => end(false))
    socket.once('connect', () => end(true)).on('error', () => end(false))
  })
}
