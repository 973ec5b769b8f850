// examples/alone.ts
import { createSimulation, cutOneWay } from '@holdfast/simulator'

/** Nodes a and b greet each other once, but the link from a to b is cut. */
export function greet(seed: number): readonly string[] {
  const heard: string[] = []
  const simulation = createSimulation({
    seed,
    nodes: [{ name: 'a' }, { name: 'b' }],
    program: {
      create({ node }) {
        const peers = [node === 'a' ? 'b' : 'a']
        return {
          handle(input: string) {
            if (input !== 'tick') heard.push(input)
          },
          drain: () => peers.splice(0),
          deadline: () => (peers.length > 0 ? 0 : undefined),
        }
      },
      effect: (to: string) => ({ kind: 'send', to, packets: ['hello'] }),
      received: (from, packet, node) => [`${node} hears ${packet} from ${from.node}`],
      tick: () => 'tick',
      stored: () => 'tick',
      storeFailed: () => 'tick',
    },
  })
  simulation.network.install(cutOneWay(['a'], ['b']))
  for (const node of simulation.nodes) node.start()
  simulation.run(1_000)
  return heard
}
