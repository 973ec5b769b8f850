import { createMembership } from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'

// A cluster of one. A real program seeds `random` anew at each start.
const random = createRandom('example')
const machine = createMembership({
  cluster: 'shop',
  self: { node: 'n1', incarnation: random.hex16(), address: 'n1', votes: 1 },
  genesis: [{ node: 'n1', votes: 1 }],
  seeds: [],
  random,
})

/** Runs the machine, and returns the instant from which this node may act. */
export function waitForLease(): number {
  for (let now = 0; ; now += 10) {
    machine.handle({ kind: 'tick' }, now)
    for (const output of machine.drain()) {
      // A real program writes `output.record` to its disk first.
      if (output.kind === 'store') machine.handle({ kind: 'stored', write: output.write }, now)
    }
    if (machine.mayTakeOver(now)) return now
  }
}
