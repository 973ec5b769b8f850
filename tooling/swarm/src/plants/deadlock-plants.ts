import type { Bug } from './plant.ts'

/** Bugs of the deadlock search. */
export const deadlockPlants: readonly Bug[] = [
  {
    name: 'no-second-reading',
    seed: 70,
    file: 'packages/lock-engine/src/deadlock/batch.ts',
    find: 'const whole = this.#deadlocks.filter((deadlock) => !this.#hasChanged(deadlock))',
    replace: 'const whole = this.#deadlocks',
    note: 'a phantom: the edges of a cycle were never there at one moment',
    schedule: 'quiet-rings',
  },
  {
    name: 'two-victims',
    seed: 4,
    file: 'packages/lock-engine/src/deadlock/batch.ts',
    find: 'const { wait, master } = cycle[0].read\n',
    replace:
      'const { wait, master } = cycle[0].read\n      const second = cycle.at(-1)?.read ?? cycle[0].read\n      this.#ask(second.master, { kind: "deadlock-victim", ask: this.#context.nextAsk(), wait: versionOf(second.wait), cycle: [...formatCycle(cycle), "and so on"] })\n',
    note: 'two calls of one cycle lose',
    schedule: 'quiet-rings',
  },
  {
    name: 'cross-node-cycle-missed',
    seed: 3,
    file: 'packages/lock-engine/src/deadlock/tables-graph.ts',
    find: 'const isAsked = pending !== undefined && sentTo !== undefined && unlock === undefined',
    replace:
      'const isAsked = pending !== undefined && sentTo === this.#engine.view.self && unlock === undefined',
    note: 'a holder tells only of what it masters itself',
    schedule: 'quiet-rings',
  },
  {
    name: 'queue-order-not-an-edge',
    seed: 8,
    file: 'packages/lock-engine/src/deadlock/queue-order.ts',
    find: '  return isBefore(copy, waiter) ? blockerOf(copy, false) : undefined\n',
    replace: '  return undefined\n',
    note: 'who waits behind another one in a queue is not seen to wait for it',
    schedule: 'quiet-rings',
  },
  {
    name: 'waiters-lose-for-others',
    seed: 7,
    file: 'packages/lock-engine/src/deadlock/cycles.ts',
    find: 'this.#firstToLose(holding.size > 0 ? holding.keys() : component, component)',
    replace: 'this.#firstToLose(component, component)',
    note: 'a party that only stands in a queue before a deadlock loses',
    schedule: 'quiet-rings',
  },
]
