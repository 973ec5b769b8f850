/** Finds the nodes of this machine for a command that was given no address. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { type LocalNode, localNodes } from '@holdfast/node/internal/local-nodes'
import { usageError } from '../io/exit-code.ts'

const DEFAULT_PORT = '7400'
const CONNECT_MS = 1_000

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

/** One flag for each store. */
function choicesOf(nodes: readonly LocalNode[]): readonly string[] {
  const byStore = new Map(nodes.toReversed().map(({ store, address }) => [store, address]))
  return [...byStore].map(([store, address]) => `--address ${address} for ${store}`)
}

/** A process id alone proves little: it is reused, and may be of another namespace. */
export async function runningNodes(): Promise<readonly LocalNode[]> {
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
