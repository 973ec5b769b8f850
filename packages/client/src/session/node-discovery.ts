/**
 * Node discovery for a program that was given one address. It needs other nodes for failover when its own
 * fails or leaves.
 */
import type { NodeStatus } from '@holdfast/session'
import { readLoopbackToken } from '@holdfast/transport-ws/internal'
import { CallRefusedError } from '../base/errors.ts'
import { warnOfFallback } from '../base/fallback-warning.ts'
import { introductionOf } from '../base/introduction.ts'
import { isLocalAddress } from '../connection/addresses.ts'
import { createPortOpener, type DialOptions, shuffled } from '../connection/dial.ts'
import {
  addressFor,
  isSameEndpoint,
  loopbackOfSocket,
  textOfAddress,
} from '../connection/member-addresses.ts'

/** How many other nodes a program knows at most. */
const OTHERS_MAX = 4

/** Further addresses of the cluster. */
export interface OtherNodes {
  /**
   * The discovered addresses that have not refused this program, each with its access token. The token is
   * pinned: a later process at that address may belong to another cluster, so its token must not be looked up
   * again.
   */
  readonly tokens: ReadonlyMap<string, string>
  /**
   * Drops nodes that are no longer members, and probes new ones. Resolves when an address is known, or when
   * all probes have failed. Calls `onChange` whenever `tokens` may have changed.
   */
  learn(status: NodeStatus, signal: AbortSignal, onChange?: () => void): Promise<void>
}

/** Asks a session's node for the others. If the session ends first, the next one asks again. */
export async function discover(
  session: { status(): Promise<NodeStatus> },
  others: OtherNodes,
  signal: AbortSignal,
  onChange: () => void,
): Promise<void> {
  const status = await session.status().catch((error: unknown) => {
    if (CallRefusedError.is(error) && others.tokens.size === 0) warnOfFallback('discovery', error)
  })
  if (status) await others.learn(status, signal, onChange)
}

interface FollowOptions extends DialOptions {
  /** The name of this program. */
  readonly name?: string
}

export function createOtherNodes(given: string, options: FollowOptions): OtherNodes {
  const tokens = new Map<string, string>()
  /**
   * Records the address at once, because the current node may fail before the probe finishes. Returns its
   * dial options.
   */
  const note = async (address: string): Promise<FollowOptions | undefined> => {
    const token = options.token ?? (await readLoopbackToken(address).catch(() => undefined))
    if (token === undefined) return undefined
    tokens.set(address, typeof token === 'string' ? token : '')
    return { ...options, token }
  }
  let hasWarned = false
  const byPort: OthersIn = async (status, known) => otherAddresses(given, status, known)
  const othersIn = given.startsWith('unix:') ? behindSocket(given, options) : byPort
  return {
    tokens,
    async learn(status, signal, onChange) {
      const others = await othersIn(status, [...tokens.keys()], signal)
      for (const address of tokens.keys()) if (!others.includes(address)) tokens.delete(address)
      const known = new Set(tokens.keys())
      // Otherwise all programs of a large cluster would keep their standby connections at its first member.
      const candidates = others.length > OTHERS_MAX ? shuffled(others) : others
      const chosen = [...new Set([...known, ...candidates])].slice(0, OTHERS_MAX)
      const dialings = await Promise.all(chosen.map(note))
      onChange?.()
      const probes = chosen.map(async (address, at) => {
        const dialing = dialings[at]
        if (known.has(address)) return
        if (dialing === undefined) throw new Error(`there is no token for ${address}`)
        await probe(address, dialing, signal).catch((error: unknown) => {
          tokens.delete(address)
          onChange?.()
          throw error
        })
      })
      await Promise.any(probes).catch(() => undefined)
      if (hasWarned || tokens.size > 0 || signal.aborted || !isOneOfSeveral(given, status)) return
      hasWarned = true
      process.emitWarning(noFailoverWarning(status.node), 'HoldfastOneNodeWarning')
    },
  }
}

type OthersIn = (
  status: NodeStatus,
  known: readonly string[],
  signal: AbortSignal,
) => Promise<readonly string[]>

/**
 * No member announces its socket. So the program learns the nodes that it would learn at the port of that node, if the socket
 * leads there directly. In another container or behind a relay, the same ports on loopback belong to other processes.
 */
function behindSocket(given: string, options: FollowOptions): OthersIn {
  let home: string | undefined
  let isDirect: boolean | undefined
  return async (status, known, signal) => {
    // While the program knows no other address, its session is at the socket's node.
    if (known.length === 0 && status.members.length > 1) {
      isDirect ??= await probe(given, options, signal).catch(() => undefined)
      home = isDirect === true ? loopbackOfSocket(status) : undefined
    }
    const near = home === undefined ? [] : otherAddresses(home, status, known)
    const far = otherAddresses(given, status, known).filter((one) => !isLocalAddress(one) || !home)
    return [...new Set([...near, ...far])]
  }
}

/**
 * True for a socket, or the direct address of one of several nodes. Behind a load balancer,
 * failover goes through the balancer.
 */
function isOneOfSeveral(given: string, status: NodeStatus): boolean {
  if (status.members.length < 2) return false
  if (given.startsWith('unix:')) return true
  const own = new URL(given)
  return addressesFor(own, status).some((url) => isSameEndpoint(url, own))
}

const noFailoverWarning = (node: string): string =>
  `This program can reach no other node than ${node}, so it loses its locks when that node stops. ` +
  'Run a second node on its machine, or give all nodes certificates and one client token.'

function addressesFor(own: URL, status: NodeStatus): readonly URL[] {
  return status.members.flatMap(({ node }) => addressFor(own, status, node) ?? [])
}

/**
 * The addresses of the other members, for a program that was given only this one. Through a tunnel, the loopback
 * addresses of the members would lead to other processes. So they count only if the given address is one of them,
 * or was so before: then `known` has such an address.
 */
export function otherAddresses(
  given: string,
  status: NodeStatus,
  known: readonly string[] = [],
): readonly string[] {
  const own = new URL(given)
  const all = addressesFor(own, status)
  const isOwn = (url: URL): boolean => isSameEndpoint(url, own)
  const isLocal = (isLocalAddress(own) && all.some(isOwn)) || known.some(isLocalAddress)
  return all
    .filter((url) => !isOwn(url) && (isLocal || !isLocalAddress(url)))
    .map((url) => textOfAddress(url))
}

/**
 * Resolves when a node at that address accepts this program. Behind a load balancer the address may be
 * unreachable, and a session search that dialed it would use up the time of a graceful shutdown. The result
 * is true for a local connection without a tunnel or a proxy.
 */
async function probe(
  address: string,
  options: FollowOptions,
  signal: AbortSignal,
): Promise<boolean> {
  const port = await createPortOpener([address], { ...options, patienceMs: 0 })(signal)
  // The probe appears as a session in that node's log, so give it a name.
  port.send(introductionOf(options.name))
  port.close('the address was only tried out')
  return port.mayBreak === false
}
