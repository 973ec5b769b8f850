/** A page on loopback that shows a cluster, live. It only reads, through the queries of one client. */
export type { ConsoleOptions, RunningConsole } from './server/server.ts'
export { startConsole } from './server/server.ts'
