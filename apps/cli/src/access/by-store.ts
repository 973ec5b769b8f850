/** Reaches a cluster from the URL of its store. The members admit whoever has written a public key there. */
import { existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import type { ListedMember, MemberSource } from '@holdfast/client/internal'
import { type FullRecord, StoreOperator, storeAt } from '@holdfast/node/internal/daemon'
import { messageOf, olderPeer } from '@holdfast/primitives/internal'
import { EXIT, ExitError, usageError } from '../io/exit-code.ts'
import { runningNodes } from './discovery.ts'

const STORE_MS = 10_000
/** A slow store must not hold up a failover. The read continues, and serves the next dial. */
const REFRESH_MS = 250
const WITHDRAW_MS = 2_000
/** How PostgreSQL, etcd, Kubernetes and SQLite refuse a role. */
const DENIED = /may not|permission denied|forbidden|read-?only/i

interface Route {
  readonly addresses: readonly string[]
  readonly members?: MemberSource
}

/** Rejects with a usage error for a malformed URL. */
export async function operatorAt(url: string, cluster: string): Promise<StoreOperator> {
  const store = await storeAt(url).catch((cause) =>
    Promise.reject(usageError(messageOf(cause), { cause })),
  )
  // A read would create the file.
  const file = /^sqlite:(.*)/s.exec(store.description)?.[1]
  if (file !== undefined && !existsSync(file))
    throw unavailable(`${store.description} cannot be used: there is no such file`)
  return new StoreOperator(store, cluster)
}

/** Runs requests with a timeout, and keeps no connection open afterwards. Rejects with `ExitError`. */
export async function onStore<Result>(
  { store }: StoreOperator,
  requests: (signal: AbortSignal) => Promise<Result>,
  timeoutMs: number = STORE_MS,
): Promise<Result> {
  const signal = AbortSignal.timeout(timeoutMs)
  try {
    return await requests(signal)
  } catch (cause) {
    const why = signal.aborted ? `no answer within ${timeoutMs / 1_000} s` : messageOf(cause)
    if (!DENIED.test(why)) throw unavailable(`${store.description} cannot be used: ${why}`)
    const sentence = `this command needs the right to write to ${store.description}: ${why}`
    throw new ExitError(sentence, { exitCode: EXIT.forbidden, cause })
  } finally {
    await store.close()
  }
}

/** `onlyLooks`: while the store is away, a node on this machine may answer in its place. */
export async function routeByStore(
  url: string,
  cluster: string,
  onlyLooks: boolean,
): Promise<Route> {
  const operator = await operatorAt(url, cluster)
  try {
    return await openRoute(operator)
  } catch (error) {
    const mayAskHere = onlyLooks && ExitError.is(error) && error.exitCode === EXIT.unavailable
    const nodes = mayAskHere ? await nodesHere(operator) : []
    if (new Set(nodes.map(({ store }) => store)).size !== 1) throw error
    return { addresses: nodes.map(({ address }) => address) }
  }
}

async function openRoute(operator: StoreOperator): Promise<Route> {
  let members = await listMembers(operator)
  let refresh: Promise<void> | undefined
  let isFirst = true
  process.once('beforeExit', () => void withdrawKey(operator))
  if (members.length === 0)
    throw unavailable(`the store lists no member of the cluster ${operator.cluster}: start a node`)
  const update = async (): Promise<void> => {
    const listed = await listMembers(operator).catch(() => [])
    if (listed.length > 0) members = listed
    refresh = undefined
  }
  return {
    addresses: members.map(({ address }) => address),
    async members() {
      if (!isFirst) refresh ??= update()
      isFirst = false
      await Promise.race([refresh, delay(REFRESH_MS, undefined, { ref: refresh !== undefined })])
      return members
    },
  }
}

/** A key that stays is useless without this process, and newer ones displace it. */
export async function withdrawKey(operator: StoreOperator): Promise<void> {
  await onStore(operator, (signal) => operator.listKey(false, signal), WITHDRAW_MS).catch(
    () => undefined,
  )
}

async function listMembers(operator: StoreOperator): Promise<readonly ListedMember[]> {
  const record = await onStore(operator, async (signal): Promise<FullRecord> => {
    const found = await operator.read(signal)
    await operator.listKey(true, signal)
    return found
  })
  const { members } = operator.processesOf(record)
  // Only the releases before 0.5.0 have written members in a format without keys.
  if (members.length > 0 && record.format < 3) throw unavailable(olderPeer('a member'))
  return members.map(({ node, address = '', pair }) => ({ node, address, pair }))
}

/** A copy of the store lists the same members, so the place must match, too. Only PostgreSQL's needs an answer. */
async function nodesHere({ store, cluster }: StoreOperator): ReturnType<typeof runningNodes> {
  const place = store.place?.()
  const isOfStore = (other: string): boolean =>
    place === undefined
      ? other.replace(/(\?table=| \().*/s, '') === store.description
      : other === place
  return (await runningNodes()).filter((one) => one.cluster === cluster && isOfStore(one.store))
}

function unavailable(message: string): ExitError {
  return new ExitError(message, { exitCode: EXIT.unavailable })
}
