import { TIMING_WAN } from '@holdfast/membership'
import { createMemoryNetwork } from '@holdfast/transport/memory'
import { createNode, type Node, type NodeOptions } from '../../src/index.ts'

/** The first voters. They must start in this order, because the network numbers its addresses. */
export const names = ['n1', 'n2', 'n3']

/** Nobody loses a lock because this machine is busy. */
export const patient: Pick<NodeOptions, 'timing' | 'limits'> = {
  timing: { ...TIMING_WAN, promiseMs: 120_000 },
  limits: { sessionLeaseMs: 120_000 },
}

/** Whole nodes of one cluster in this process, with frames between them as on a network. */
export class MemoryNodes {
  readonly network = createMemoryNetwork()
  readonly #nodes: Node[] = []

  async start(name: string, options: Partial<NodeOptions> = {}): Promise<Node> {
    const all = names.map((node, at) => ({ node, address: `memory:${at + 1}` }))
    const node = await createNode({
      name,
      peers: all.filter((peer) => peer.node !== name),
      timing: 'fast',
      quickStart: true,
      transport: (identity) => this.network.transport(identity),
      ...options,
    })
    this.#nodes.push(node)
    return node
  }

  startAll(options: Partial<NodeOptions> = {}): Promise<Node[]> {
    return Promise.all(names.map((name) => this.start(name, options)))
  }

  /** From now on the network loses all frames from and to that node, and no others. */
  cutOff(name: string | undefined): void {
    this.network.setRule(({ from, to }) => (from.node === name || to.node === name ? [] : [0]))
  }

  /** From now on the frames of that node take so many ms. */
  slowDown(name: string | undefined, ms: number): void {
    this.network.setRule(({ from }) => [from.node === name ? ms : 0])
  }

  async close(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.close()))
  }

  [Symbol.asyncDispose] = this.close
}
