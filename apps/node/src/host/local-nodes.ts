/** A node on a store may listen on any port, so it leaves a file by which its user's commands find it. */
import { isPidFree } from '@holdfast/transport/internal/processes'
import { clearInterval, setInterval } from '@holdfast/transport/timers'
import { loopbackPort, publishNodeFile, readNodeFiles } from '@holdfast/transport-ws/internal'
import type { NodeOptions } from '../options/options.ts'

const PLACE_POLL_MS = 500

type Withdraw = () => Promise<void>

/** What a node publishes about itself. */
export interface LocalNode {
  readonly cluster: string
  /** Tells clusters of the same name apart. Has no password. */
  readonly store: string
  readonly address: string
  readonly incarnation: string
  readonly pid: number
}

/** Resolves with a function that removes the file, if there is one. */
export async function publishLocalNode(
  { store, name, cluster = 'holdfast' }: NodeOptions,
  address: string,
  incarnation: string,
): Promise<Withdraw | undefined> {
  const port = loopbackPort(address)
  if (store === undefined || port === undefined) return undefined
  const publish = (place: string): Promise<Withdraw | undefined> => {
    const node: LocalNode = { cluster, store: place, address, incarnation, pid: process.pid }
    // The token goes to the same directories, and its failure is reported.
    return publishNodeFile(port, JSON.stringify(node)).catch(() => undefined)
  }
  const known = store.place ? store.place() : store.description
  if (known !== undefined) return await publish(known)
  // Until the store has answered, equal descriptions may still stand for different tables.
  let published = publish(`${store.description} (${name})`)
  await published
  const withdraw: Withdraw = async () => {
    clearInterval(timer)
    await published.then((remove) => remove?.())
  }
  const timer = setInterval(() => {
    const place = store.place?.()
    if (place === undefined) return
    published = withdraw()
      .catch(() => undefined)
      .then(() => publish(place))
  }, PLACE_POLL_MS).unref()
  return withdraw
}

/** The nodes of this user whose process is not dead. */
export async function localNodes(): Promise<readonly LocalNode[]> {
  return (await readNodeFiles()).flatMap((text) => {
    try {
      const node: LocalNode = JSON.parse(text)
      if (!Number.isInteger(node.pid) || isPidFree(node.pid)) return []
      return loopbackPort(node.address) === undefined ? [] : [node]
    } catch {
      // The file is damaged.
      return []
    }
  })
}
