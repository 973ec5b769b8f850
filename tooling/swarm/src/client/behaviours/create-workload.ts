import { TreeBuilder } from './gardener.ts'
import { Greedy } from './greedy.ts'
import { NullLockHolder } from './keeper.ts'
import { Deadlocker } from './ringer.ts'
import { OrphanMaker } from './testator.ts'
import { Worker } from './worker.ts'
import type { Kind, Workload, WorkloadSetup } from './workload.ts'

const behaviours: Readonly<Record<Kind, new (setup: WorkloadSetup) => Workload>> = {
  worker: Worker,
  keeper: NullLockHolder,
  gardener: TreeBuilder,
  ringer: Deadlocker,
  testator: OrphanMaker,
  greedy: Greedy,
}

export function createWorkload(setup: WorkloadSetup): Workload {
  return new behaviours[setup.kind](setup)
}
