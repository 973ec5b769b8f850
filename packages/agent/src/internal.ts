/**
 * What only the swarm needs. It may change with any release.
 * @module
 */
export { readLine } from './lines/read-line.ts'
export type { AgentLine } from './lines/types.ts'
export type { ProcessSample } from './rules/process-watch.ts'
export { SpaceCounts } from './rules/space-counts.ts'
export { ServedProgram } from './serve/served-program.ts'
