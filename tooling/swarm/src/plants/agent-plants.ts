import type { Bug } from './plant.ts'

const rules = 'packages/agent/src/rules'

const bugs: readonly Bug[] = [
  {
    name: 'agent-lends-too-much',
    seed: 15,
    file: `${rules}/sublease.ts`,
    find: 'Math.floor((this.until - at) * DRIFT_FACTOR)',
    replace: '3_000',
    note: 'each pong promises the usual time, and not what remains of the trust',
  },
  {
    name: 'killed-agent-frees-at-once',
    seed: 37,
    file: 'packages/client/src/cluster/connect.ts',
    find: '{ ...options, outliveMs: Infinity }',
    replace: 'options',
    note: 'on loopback the end of the agent frees locks that its program still trusts',
  },
  {
    name: 'agent-gives-up-for-its-program',
    seed: 24,
    file: `${rules}/gate.ts`,
    find: "kind === 'give-up' || kind === 'release'",
    replace: "kind === 'release'",
    note: 'a revoked lock is free before the program has heard of it',
  },
  {
    name: 'agent-closes-for-its-program',
    seed: 24,
    file: `${rules}/gate.ts`,
    find: "if (kind === 'close') return this.reliedUntil",
    replace: '',
    note: 'the locks of an ended session are free before the program has heard of it',
  },
  {
    name: 'agent-confirms-a-shorter-promise',
    seed: 127,
    file: `${rules}/gate.ts`,
    find: 'staleUntil > trustedUntil ? staleUntil : NEVER',
    replace: 'NEVER',
    note: 'after a failover the program trusts the promise of the last node',
  },
  {
    name: 'agent-waits-for-a-frozen-program',
    seed: 12,
    file: `${rules}/agent-machine.ts`,
    find: 'if (!this.#holds) return undefined',
    replace: 'return undefined',
    note: 'a frozen program keeps its locks for ever',
  },
  {
    name: 'agent-waits-for-a-dead-program',
    seed: 12,
    file: `${rules}/agent-machine.ts`,
    find: 'this.#sublease.clearOutstanding()',
    replace: '',
    note: 'the locks of a dead program stay until its deadline',
  },
  {
    name: 'agent-ends-a-running-program',
    seed: 303,
    file: `${rules}/agent-machine.ts`,
    find: 'Math.max(this.#lastLineAt, this.#watch.ranAt)',
    replace: 'this.#lastLineAt',
    note: 'a call that keeps the GIL costs a running program its locks',
  },
  {
    name: 'agent-takes-frozen-for-running',
    seed: 78,
    file: `${rules}/process-watch.ts`,
    find: ' && progress !== this.#last.progress',
    replace: '',
    note: 'a program in a frozen cgroup keeps its locks for ever',
  },
  {
    name: 'agent-takes-traced-for-running',
    seed: 286,
    file: `${rules}/process-watch.ts`,
    find: ' && !isStopped',
    replace: '',
    note: 'a program with one thread in a debugger keeps its locks for ever',
  },
  {
    name: 'agent-hides-a-lost-recipe',
    file: 'packages/agent/src/serve/recipe-run.ts',
    find: '() => this.#onLost(signal.reason)',
    replace: '() => undefined',
    note: 'a program goes on with a term, a slot or a job that was revoked',
    seed: 54,
  },
]

/** Mutations of the rules by which an agent delegates its session lease to a program. */
export const agentPlants: readonly Bug[] = bugs.map((bug) => ({ ...bug, programs: true }))
