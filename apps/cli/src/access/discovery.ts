/** Finds the nodes of this machine for a command that was given no address. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect } from 'node:net'
import { type LocalNode, localNodes } from '@holdfast/node/internal/local-nodes'
import { messageOf } from '@holdfast/primitives/internal'
import { EXIT, ExitError, usageError } from '../io/exit-code.ts'

const DEFAULT_PORT = '7400'
const CONNECT_MS = 1_000
const STORE_MS = 10_000

interface Member {
  readonly node: string
  readonly incarnation: string
  readonly address: string
}

/** Resolves with `undefined` when the default address applies. Rejects rather than guess between clusters. */
export async function discover(
  cluster: string,
  mode: 'use' | 'suggest',
  warn: (sentence: string) => void,
): Promise<readonly string[] | undefined> {
  const running = await runningNodes()
  const nodes = running.filter((node) => node.cluster === cluster)
  if (nodes.length === 0) return undefined
  const atDefault = running.find(({ address }) => new URL(address).port === DEFAULT_PORT)
  const usesDefault = atDefault
    ? atDefault.cluster === cluster
    : await isListening(`ws://localhost:${DEFAULT_PORT}`)
  if (usesDefault) {
    for (const other of choicesOf(nodes.filter(({ store }) => store !== atDefault?.store)))
      warn(`using port ${DEFAULT_PORT}; this machine also has ${other}`)
    return undefined
  }
  const choices = choicesOf(nodes)
  if (mode === 'suggest') {
    for (const choice of choices) warn(`to change a cluster on another port, give ${choice}`)
    return undefined
  }
  if (choices.length > 1)
    throw usageError(`this machine has several clusters: give ${choices.join(', or ')}`)
  warn(`using ${choices[0]}`)
  return nodes.map(({ address }) => address)
}

/** The addresses of those members in the store's record that run on this machine. */
export async function discoverByStore(url: string, cluster: string): Promise<readonly string[]> {
  const members = await membersIn(url, cluster)
  if (members.length === 0) throw unavailable(`the store lists no member of the cluster ${cluster}`)
  const incarnations = new Set(members.map(({ incarnation }) => incarnation))
  const nodes = (await runningNodes()).filter(({ incarnation }) => incarnations.has(incarnation))
  if (nodes.length > 0) return nodes.map(({ address }) => address)
  throw unavailable([
    'found no member under this user on this machine. The store lists:',
    ...members.map(({ node, address }) => `  ${node} at ${address}`),
    'Run the command beside one of them, or give --address and --token-file.',
  ])
}

async function membersIn(url: string, cluster: string): Promise<readonly Member[]> {
  const { storeAt } = await import('@holdfast/node/internal/daemon')
  const store = await storeAt(url).catch((cause) =>
    Promise.reject(usageError(messageOf(cause), { cause })),
  )
  try {
    // A read would create the file.
    const file = /^sqlite:(.*)/s.exec(store.description)?.[1]
    if (file !== undefined && !existsSync(file)) throw new Error('there is no such file')
    const record = await store.read(cluster, AbortSignal.timeout(STORE_MS))
    return record === undefined ? [] : (JSON.parse(record.text).view?.members ?? [])
  } catch (error) {
    throw unavailable(`${store.description} cannot be read: ${messageOf(error)}`)
  } finally {
    await store.close()
  }
}

function unavailable(message: string | readonly string[]): ExitError {
  return new ExitError(message, { exitCode: EXIT.unavailable })
}

/** One flag for each store. */
function choicesOf(nodes: readonly LocalNode[]): readonly string[] {
  const byStore = new Map(nodes.toReversed().map(({ store, address }) => [store, address]))
  return [...byStore].map(([store, address]) => `--address ${address} for ${store}`)
}

/** A process id alone proves little: it is reused, and may be of another namespace. */
async function runningNodes(): Promise<readonly LocalNode[]> {
  const nodes = await localNodes()
  const listening = await Promise.all(nodes.map(({ address }) => isListening(address)))
  return nodes.filter((_, index) => listening[index])
}

async function isListening(address: string): Promise<boolean> {
  const { hostname, port } = new URL(address)
  const socket = connect(Number(port), hostname.replace(/^\[|\]$/g, ''))
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) })
    return true
  } catch (error) {
    // A busy node is slow to accept, and must not be taken for absent.
    return (error as Error).name === 'AbortError'
  } finally {
    socket.destroy()
  }
}
