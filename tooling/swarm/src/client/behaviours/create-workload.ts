import { Deadlocker } from './deadlocker.ts'
import { Greedy } from './greedy.ts'
import { NullLockHolder } from './null-lock-holder.ts'
import { OrphanMaker } from './orphan-maker.ts'
import { TreeBuilder } from './tree-builder.ts'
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
