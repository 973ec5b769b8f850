/** The daemon: one node in a process of its own. */
export { type FullRecord, StoreOperator, type Suspect } from '@holdfast/store/internal/operator'
export type { AccessFile, ListedUser, NewToken } from '../rights/edit-file.ts'
export { accessFileAt } from '../rights/edit-file.ts'
export { storeAt } from './adapters.ts'
export type { DaemonOptions } from './daemon.ts'
export { runDaemon } from './daemon.ts'
export type { StoppedNode } from './stopped-node.ts'
export { openStoppedNode } from './stopped-node.ts'
