import { userInfo } from 'node:os'
import { type Cluster, ConnectError, type ConnectOptions, connect } from '@holdfast/client'
import { connectAsAdmin, MEMBERS } from '@holdfast/client/internal'
import { tokenSourceOf } from '@holdfast/driver/internal'
import { EXIT, ExitError } from '../io/exit-code.ts'
import type { Access } from './access.ts'

/** A short connect timeout: a read-only command should report quickly that no node answers. */
const FAIL_FAST = { patienceMs: 1_000 }
/** A member must first read the key of the command from its store. */
const BY_STORE = { patienceMs: 3_000 }

/** Like `openCluster`, for a command that takes no locks. It also gets into a node that is full. */
export async function openAsAdmin(
  access: Access,
  options: Pick<ConnectOptions, 'patienceMs'> = access.members ? BY_STORE : FAIL_FAST,
): Promise<Cluster> {
  const all = { name: userName(), ...options, ...dialOptionsOf(access) }
  try {
    return await connectAsAdmin(access.addresses, all)
  } catch (cause) {
    if (access.members === undefined || !ConnectError.is(cause)) throw cause
    if (cause.attempts.some(({ code }) => code === 'refused')) throw cause
    const listed = (await access.members()).map(({ node, address }) => `  ${node} at ${address}`)
    const advice = 'If they are dead, holdfast declare-dead ends the wait for them.'
    const lines = [...cause.message.split('\n'), 'The store lists:', ...listed, advice]
    throw new ExitError(lines, { exitCode: EXIT.unavailable, cause })
  }
}

/**
 * Opens a session in the name of the operator, which the log of a node then shows. Rejects with `ConnectError`
 * when no address answers.
 */
export function openCluster(
  access: Access,
  options: Pick<ConnectOptions, 'name' | 'patienceMs' | 'signal' | 'sessionTimeoutMs'>,
): Promise<Cluster> {
  return connect(access.addresses, {
    name: userName(),
    ...options,
    ...dialOptionsOf(access),
  })
}

export function dialOptionsOf(access: Access): ConnectOptions {
  const { cluster, ca, caFile, hidesToken, members, transport } = access
  const token = tokenSourceOf(access)
  const tls = { ...(ca && caFile && { ca, caFile }), ...(hidesToken && { hidesToken }) }
  return {
    cluster,
    ...(token === undefined ? {} : { token }),
    ...(members && { [MEMBERS]: members }),
    ...(transport ? { transport } : { tls }),
  }
}

/** In a container a user may have a number and no name. */
function userName(): string {
  try {
    return userInfo().username
  } catch {
    return `user ${process.geteuid?.()}`
  }
}
