import { readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'

export interface Access {
  readonly token: string
  readonly certificate: string
}

export type Status = Awaited<ReturnType<Cluster['status']>>

/** How long a node may take to answer, ms. A slower node is asked again later. */
const ANSWER_MS = 3_000

/** Asks a node for its view of the cluster. Returns `undefined` when the node does not answer. */
export async function queryStatus(address: string, access: Access): Promise<Status | undefined> {
  const late = new AbortController()
  const limit = delay(ANSWER_MS, undefined, { signal: late.signal }).catch(() => undefined)
  try {
    const tls = { ca: await readFile(access.certificate) }
    const signal = AbortSignal.timeout(ANSWER_MS)
    const options = { token: access.token, tls, patienceMs: 0, signal, reconnect: false }
    await using cluster = await connect(address, options)
    return await Promise.race([cluster.status(), limit])
  } catch {
    return undefined
  } finally {
    late.abort()
  }
}
