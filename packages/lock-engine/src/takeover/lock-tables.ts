import type { Directory } from '../directory/directory.ts'
import type { HolderTable } from '../holder/holder-table.ts'
import type { MasterTable } from '../master/master-table.ts'
import type { Activity } from '../remastering/activity.ts'
import type { ClusterView, Services } from '../services/services.ts'
import type { EndedAdopters } from './ended-adopters.ts'
import type { MovedTrees } from './moved-trees.ts'

/** The tables that messages and takeovers change. */
export interface LockTables extends Services, ClusterView {
  readonly masters: MasterTable
  readonly directory: Directory
  readonly holders: HolderTable
  readonly movedTrees: MovedTrees
  readonly activity: Activity
  readonly endedAdopters: EndedAdopters
}
