import { userInfo } from 'node:os'
import { type Cluster, type ConnectOptions, connect } from '@holdfast/client'
import { connectAsAdmin } from '@holdfast/client/internal'
import { tokenSourceOf } from '@holdfast/driver/internal'
import type { Access } from './access.ts'

/** A short connect timeout: a read-only command should report quickly that no node answers. */
const FAIL_FAST = { patienceMs: 1_000 }

/** Like `openCluster`, for a command that takes no locks. It also gets into a node that is full. */
export function openAsAdmin(
  access: Access,
  options: Pick<ConnectOptions, 'patienceMs'> = FAIL_FAST,
): Promise<Cluster> {
  return connectAsAdmin(access.addresses, {
    name: userName(),
    ...options,
    ...dialOptionsOf(access),
  })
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
  const { cluster, ca, caFile, hidesToken } = access
  const token = tokenSourceOf(access)
  return {
    cluster,
    ...(token === undefined ? {} : { token }),
    tls: { ...(ca && caFile && { ca, caFile }), ...(hidesToken && { hidesToken }) },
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
