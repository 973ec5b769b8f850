import {
  ConnectError,
  createPortOpener,
  type NodeStatus,
  openRawSession,
  type RawSession,
  type RawSessionOptions,
  SessionClosedError,
} from '@holdfast/client'
import type { ListedMember } from '@holdfast/client/internal'
import { Fault, orRather } from '@holdfast/lock-engine/internal/script'
import type { Access } from '../access/access.ts'
import { dialOptionsOf, openCluster } from '../access/open-cluster.ts'
import { EXIT, ExitError } from '../io/exit-code.ts'
import { awaitMembers } from '../io/trouble.ts'
import { LineFailure } from './line-failure.ts'

export interface SessionRequest extends Pick<RawSessionOptions, 'onEvent' | 'onEnd'> {
  readonly access: Access
  /** The name of the client in lists of locks. */
  readonly name: string
  /** The name of a node, or an address. Default: the first node that answers. */
  readonly node: string | undefined
  readonly signal: AbortSignal
}

/** Opens a session. Rejects with a `Fault` when the node is unknown or does not answer. */
export async function openSession(request: SessionRequest): Promise<RawSession> {
  const { access, name, node, ...callbacks } = request
  const addresses = node === undefined ? access.addresses : [await addressOf(node, request)]
  const { members } = access
  const named = async (): Promise<readonly ListedMember[]> =>
    (await members?.())?.filter((one) => one.node === node || one.address === node) ?? []
  const own = members && node !== undefined ? { ...access, members: named } : access
  const openPort = createPortOpener(addresses, dialOptionsOf(own))
  return await openRawSession({ openPort, name, ...callbacks }).catch(rethrowForShell)
}

/** The nodes that hold locks. */
export async function membersOf(
  access: Access,
  signal: AbortSignal,
): Promise<NodeStatus['members']> {
  try {
    await using cluster = await openCluster(access, { signal })
    return await awaitMembers(cluster, signal)
  } catch (error) {
    rethrowForShell(error)
  }
}

/** An unreachable cluster fails only this line, so an interactive shell continues. */
function rethrowForShell(cause: unknown): never {
  if (!ConnectError.is(cause) && !SessionClosedError.is(cause) && !ExitError.is(cause)) throw cause
  throw new LineFailure(cause.message, { exitCode: EXIT.unavailable, cause })
}

async function addressOf(node: string, { access, signal }: SessionRequest): Promise<string> {
  if (/^\w+:\//.test(node)) return node
  const members = await membersOf(access, signal)
  const member = members.find((one) => one.node === node)
  if (member !== undefined) return member.address
  const names = members.map((one) => one.node)
  throw new Fault(
    `no node is called ${node}${orRather(node, names, `; there are ${names.join(', ')}`)}`,
  )
}
