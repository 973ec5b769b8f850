/** Keeps a rollout with another store's URL from starting a second cluster behind the address of the first. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ConnectOptions } from '@holdfast/client'
import { connectAsAdmin } from '@holdfast/client/internal'
import type { Millis } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { NodeStatus } from '@holdfast/session/internal'
import { type Store, StoreSetupError } from '@holdfast/store'
import { StoreOperator } from '@holdfast/store/internal/operator'
import { untilAbort } from '../host/until-abort.ts'
import { NodeError } from '../options/errors.ts'
import type { NodeOptions } from '../options/options.ts'

const ANSWER_MS: Millis = 3_000
const STORE_MS: Millis = 10_000

/** Rejects with `NodeError` `store-unusable` if a node that grants at the address uses another store. */
export async function assertSameStore(address: string, options: NodeOptions): Promise<void> {
  const { store, cluster = 'holdfast' } = options
  if (store === undefined) return
  const status = await statusAt(address, options).catch(() => undefined)
  if (status?.store === undefined || status.trouble !== undefined) return
  const { node, store: theirs } = status
  if (await hasName(store, cluster, theirs.name)) return
  if (await isWrittenBy(new StoreOperator(store, cluster), node).catch(() => false)) return
  await store.close()
  const problem = `${node} at ${address} uses another store, ${theirs.name}`
  const advice = 'give that store again, or stop all its nodes first'
  throw new NodeError(`${problem}: ${advice}`, { code: 'store-unusable' })
}

async function statusAt(address: string, options: NodeOptions): Promise<NodeStatus> {
  const { cluster, clientToken: token, tls, transport } = options
  const signal = AbortSignal.timeout(ANSWER_MS)
  const trusted = tls?.ca === undefined ? undefined : { ca: tls.ca }
  const given = defined<ConnectOptions>({ cluster, token, transport, tls: trusted })
  const once = { signal, follow: false, reconnect: false, mayBlockMs: 0 }
  await using session = await connectAsAdmin([address], { ...given, ...once })
  return await untilAbort(session.status(), signal)
}

/** A name has no password, so it is the same even if the old nodes can no longer log in. */
async function hasName(store: Store, cluster: string, name: string): Promise<boolean> {
  try {
    await store.check(cluster, AbortSignal.timeout(STORE_MS))
    return name === (store.place?.() ?? store.description)
  } catch (cause) {
    if (StoreSetupError.is(cause))
      throw new NodeError(cause.message, { code: 'store-unusable', cause })
    // During an outage, the table is unknown.
    return name.split('?')[0] === store.description
  }
}

/** Recognizes one store under two names, as through a pooler. A copy lists the node too, but nobody writes to it. */
async function isWrittenBy(operator: StoreOperator, node: string): Promise<boolean> {
  const first = await operator.read(AbortSignal.timeout(STORE_MS))
  if (!first.view.members.some((member) => member.node === node)) return false
  const signal = AbortSignal.timeout(Math.ceil(operator.silenceMs(first)))
  while ((await operator.read(signal)).stamp === first.stamp) await delay(200, null, { signal })
  return true
}
