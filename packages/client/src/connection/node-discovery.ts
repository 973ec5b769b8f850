/**
 * Node discovery for a program that was given one address. It needs other nodes for failover when its own
 * fails or leaves.
 */
import type { NodeStatus } from '@holdfast/session/internal'
import { resolveAhead } from '@holdfast/transport-ws/internal'
import { isLocalAddress } from './addresses.ts'
import { type DialOptions, type DialReport, shuffled } from './dial.ts'
import { knownLocalTokens, readLocalToken } from './local-tokens.ts'
import { addressFor, isSameEndpoint, loopbackOfSocket, textOfAddress } from './member-addresses.ts'

/** How many other nodes a program knows at most. */
const OTHERS_MAX = 4
/** Such a node may have an old view, or none. */
const WITHOUT_LEASE: readonly NodeStatus['state'][] = ['joining', 'frozen']

/** Further addresses of the cluster. */
export interface OtherNodes {
  /**
   * The discovered addresses, each with its access token. The token is
   * pinned: a later process at that address may belong to another cluster, so its token must not be looked up
   * again.
   */
  readonly tokens: ReadonlyMap<string, string>
  /** That of the view whose members `tokens` has. */
  epoch(): number
  /**
   * Drops nodes that are no longer members, and adds new ones, without dialing them. After the first call
   * with `isForLocks`, the default, it warns when there is no other node.
   */
  learn(status: NodeStatus, signal: AbortSignal, isForLocks?: boolean): Promise<void>
  /** Takes the `tokens` that another thread has found. */
  adopt(found: OtherNodes['tokens']): void
  /** The program locks, so it gets that warning from now on. */
  noteLocks(): void
  isOutdatedBy(view: Pick<NodeStatus, 'epoch'>): boolean
}

interface Discovery extends OtherNodes {
  /** Discovery never dials. It learns from the dials for sessions and failovers. */
  onReport(report: DialReport): void
}

/** `found` and `foundIn`: the `tokens` and the `epoch` of an earlier discovery. */
export function createOtherNodes(
  given: string,
  options: DialOptions,
  found: OtherNodes['tokens'] = new Map(),
  foundIn = 0,
): Discovery {
  const tokens = new Map(found)
  /** For each address that was dialed: whether it has ever answered. */
  const hasAnswered = new Map<string, boolean>()
  let chosen: readonly string[] = []
  let isDirect = false
  let lastStatus: NodeStatus | undefined
  let hasWarned = false
  let hasLocks = false
  const isCustom = options.transport !== undefined
  const othersIn = isCustom ? announced(given) : bySockets(given, () => isDirect)
  const usable = (): string[] => [...tokens.keys()].filter((one) => hasAnswered.get(one) !== false)
  const note = async (address: string): Promise<void> => {
    // The read may hang, and a node with a data folder comes back with its token.
    for (const [, last] of knownLocalTokens([address]))
      if (options.token === undefined && !tokens.has(address)) tokens.set(address, last)
    const token = options.token ?? (await readLocalToken(address, isCustom).catch(() => undefined))
    // A later view may have dropped the member meanwhile.
    if (token !== undefined && chosen.includes(address))
      tokens.set(address, typeof token === 'string' ? token : '')
  }
  const keepChosen = (): void => {
    for (const known of [tokens, hasAnswered])
      for (const address of known.keys()) if (!chosen.includes(address)) known.delete(address)
  }
  const warnIfAlone = (): void => {
    if (hasWarned || !hasLocks || usable().length > 0) return
    if (!lastStatus || lastStatus.members.length < 2) return
    if (!isCustom && !isOneOfSeveral(given, lastStatus)) return
    hasWarned = true
    process.emitWarning(noFailoverWarning(lastStatus.node), 'HoldfastOneNodeWarning')
  }
  return {
    tokens,
    epoch: () => lastStatus?.epoch ?? foundIn,
    adopt(found) {
      for (const [address, token] of found) tokens.set(address, token)
    },
    noteLocks() {
      hasLocks = true
      warnIfAlone()
    },
    isOutdatedBy: ({ epoch }) => lastStatus !== undefined && epoch > lastStatus.epoch,
    async learn(status, signal, isForLocks = true) {
      hasLocks ||= isForLocks
      if (tokens.size > 0 && WITHOUT_LEASE.includes(status.state)) return
      const others = othersIn(status, [...tokens.keys()])
      const kept = usable().filter((one) => others.includes(one))
      // Otherwise all programs of a large cluster would fail over to its first member.
      const candidates = others.length > OTHERS_MAX ? shuffled(others) : others
      chosen = [...new Set([...kept, ...candidates])].slice(0, OTHERS_MAX)
      keepChosen()
      // A node keeps its token until it joins again.
      const isKnown = status.members.every(({ joined }) => joined <= foundIn)
      await Promise.all(chosen.filter((one) => !(isKnown && tokens.has(one))).map(note))
      lastStatus = status
      if (!signal.aborted) warnIfAlone()
      if (!isCustom) await resolveAhead(tokens.keys())
    },
    onReport(report) {
      if (report.address === given) isDirect = report.isDirect
      for (const one of report.missed) hasAnswered.set(one, hasAnswered.get(one) ?? false)
      hasAnswered.set(report.address, true)
      warnIfAlone()
    },
  }
}

type OthersIn = (status: NodeStatus, known: readonly string[]) => readonly string[]

function announced(given: string): OthersIn {
  return ({ members }) => members.map(({ address }) => address).filter((one) => one !== given)
}

function bySockets(given: string, isDirect: () => boolean): OthersIn {
  if (given.startsWith('unix:')) return behindSocket(given, isDirect)
  return (status, known) => otherAddresses(given, status, known)
}

/**
 * No member announces its socket. So the program learns the nodes that it would learn at the port of that node, if the socket
 * leads there directly. In another container or behind a relay, the same ports on loopback belong to other processes.
 */
function behindSocket(given: string, isDirect: () => boolean): OthersIn {
  let home: string | undefined
  return (status, known) => {
    // While the program knows no other address, its session is at the socket's node.
    if (known.length === 0 && status.members.length > 1)
      home = isDirect() ? loopbackOfSocket(status) : undefined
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
