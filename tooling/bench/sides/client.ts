/** A client of Holdfast or of a baseline. Argument: its `ClientSpec` as JSON. See `startClient`. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Load } from '../measure/baselines.ts'
import type { Use } from '../measure/lanes.ts'
import { LOADS, type Step } from './loads.ts'
import type { ClientSpec, Fault } from './start-client.ts'
import { SYSTEMS } from './systems.ts'
import { receive, report } from './this-side.ts'

const FAULTS: Readonly<Record<Fault, () => unknown>> = {
  killed: () => process.kill(process.pid, 'SIGKILL'),
  frozen: () => process.kill(process.pid, 'SIGSTOP'),
  exits: () => process.exit(),
  blocks: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5_000),
}

const spec = JSON.parse(process.argv[2] ?? '') as ClientSpec
const { addresses, connections = 1, index = 0 } = spec
const open = await SYSTEMS[spec.system]()
const uses: Use[] = []
while (uses.length < connections)
  uses.push(await open(String(addresses[(index + uses.length) % addresses.length]), spec))
report('ready')

const times: number[] = []
let [count, lost] = [0, 0]
let current: Load = 'idle'
let loops: Promise<unknown> = Promise.resolve()

for (;;) {
  const order = JSON.parse(await receive()) as { load: Load; forMs: number; fault?: Fault }
  const since = performance.now()
  count = 0
  if (order.load !== current) {
    current = order.load
    await loops
    loops = Promise.all(
      LOADS[current]({ spec, uses, times }).map((step) => repeat(step, order.load)),
    )
  }
  await delay(order.forMs)
  if (order.fault !== undefined) FAULTS[order.fault]()
  else report(JSON.stringify({ count, ms: performance.now() - since, times, lost }))
  // Not at the start of a sample, which would drop the latencies between two.
  times.length = 0
}

async function repeat(step: Step, load: Load): Promise<void> {
  while (current === load) {
    try {
      await step()
      count += 1
    } catch (error) {
      // By its name, because a baseline's process does not load Holdfast.
      if (!spec.mayLoseLocks || (error as Error).name !== 'LockLostError') throw error
      lost += 1
    }
  }
}
