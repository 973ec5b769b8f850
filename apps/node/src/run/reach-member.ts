/** Lets an embedded program dial the other members for its links, with the key of its node. */
import type { View } from '@holdfast/membership'
import type { Incarnation } from '@holdfast/primitives'
import type { Reach } from '../gateway/local-port.ts'
import type { IncarnationOptions } from './transport-setup.ts'

/** `undefined` unless the node has a thread, and the members admit each other by their keys in a store, over the built-in transport. */
export function reachOf(
  { isThreaded, register, peerToken, transport, tls, cluster = 'holdfast' }: IncarnationOptions,
  ofMember: Incarnation,
  view: () => View | undefined,
): Reach | undefined {
  if (!isThreaded || register === undefined || peerToken !== undefined || transport !== undefined)
    return undefined
  return async (node) => {
    const listed = view()?.members.find((one) => one.node === node)?.address ?? ''
    const pair = await register.peerKeys.forDial({ node, address: listed })
    // The port serves both protocols, and framed TCP costs less.
    const address = listed.replace(/^wss:/, 'tls:').replace(/^ws:/, 'tcp:')
    const trusted = tls?.ca !== undefined && { tls: { ca: tls.ca } }
    return { cluster, ofMember, members: [{ node, address, pair }], ...trusted }
  }
}
